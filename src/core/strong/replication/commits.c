#include "core/strong/replication/commits.h"

void commits_follow(struct recent *commits, size_t bytes_max)
{
    recent_follow(commits, COMMITS_MAX, bytes_max);
}

void commits_add(struct recent *commits, const struct commit *commit)
{
    uint8_t *at = recent_add(commits, sizeof *commit + commit->key.length);
    // NULL means that the feed has no readers. An entry is never too large: it evicts older ones,
    // and their readers then get ERR_TOO_LARGE.
    if (at == NULL)
        return;
    slice_copy_to(&at, slice_of(commit, sizeof *commit));
    slice_copy_to(&at, commit->key);
}

enum err commits_after(const struct recent *commits, uint64_t after, struct commit *out)
{
    struct slice entry;
    enum err error = recent_after(commits, after, &entry);
    if (error != ERR_OK)
        return error;
    memcpy(out, entry.bytes, sizeof *out);
    out->key.bytes = entry.bytes + sizeof *out;
    return ERR_OK;
}
