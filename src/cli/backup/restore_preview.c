#include "cli/backup/restore_preview.h"

#include "base/check.h"
#include "cli/backup/key_diff.h"
#include "cli/backup/restore_selection.h"
#include "cli/util/interrupt.h"
#include "json/members.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

enum { EXAMPLES_MAX = 5 };

static const char *const actions[KEY_DIFFERENCE_COUNT] = {[KEY_ONLY_SAVED] = "create",
                                                          [KEY_DIFFERS] = "change",
                                                          [KEY_ONLY_LIVE] = "delete",
                                                          [KEY_EQUAL] = "keep"};

// The keys of one keyspace that have the same action.
struct tally {
    uint64_t keys;
    json_t *examples; // owned; NULL without keys
};

struct preview {
    struct restore *restore;
    struct key_diff diff;
    uint64_t now_ms;
    size_t live_item; // the keyspace of the backup whose destination is being read
    struct tally (*tallies)[KEY_DIFFERENCE_COUNT]; // owned; for each keyspace of the backup
};

// --- comparing

static enum err add_entry(struct preview *preview, size_t item, enum key_side side,
                          const struct snapshot_entry *entry, struct errmsg *detail)
{
    const struct restore *restore = preview->restore;
    if (interrupt_seen())
        return errmsg_set(detail, ERR_TIMEOUT, "interrupted");
    if (restore->destinations[item] == NULL || entry->type == SNAPSHOT_LIBRARY ||
        !restore_selects_key(restore, entry->key) ||
        (entry->expiry_ms != 0 && entry->expiry_ms <= preview->now_ms))
        return ERR_OK;
    // The key of a signed item is a hash of its content.
    uint64_t hash =
        restore->backup.contents.items[item].is_signed ? 0 : snapshot_entry_summand(entry).low;
    const struct key_diff_part part = {(uint32_t)item, side, hash, entry->key};
    return key_diff_add(&preview->diff, &part, detail);
}

static enum err add_saved(void *context, size_t item, const struct snapshot_entry *entry,
                          uint64_t left, struct errmsg *detail)
{
    (void)left;
    return add_entry(context, item, SIDE_SAVED, entry, detail);
}

static enum err add_live(void *context, size_t item, const struct snapshot_entry *entry,
                         uint64_t left, struct errmsg *detail)
{
    struct preview *preview = context;
    (void)item;
    (void)left;
    return add_entry(preview, preview->live_item, SIDE_LIVE, entry, detail);
}

static bool gets_keys(const struct restore *restore, size_t item)
{
    const struct content *content = &restore->backup.contents.items[item];
    return restore->destinations[item] != NULL && !content->is_family && !content->is_omitted;
}

static enum err read_destination(struct preview *preview, size_t item, struct errmsg *detail)
{
    struct session *session = preview->restore->session;
    struct contents live;
    preview->live_item = item;
    enum err error = contents_find(&live, session, preview->restore->destinations[item], detail);
    if (error == ERR_OK) {
        live.items[0].is_requested = false; // a channel that no member has is empty
        error = contents_walk(&live, session, add_live, preview, detail);
    } else if (error == ERR_NOT_FOUND) {
        error = ERR_OK;
    }
    contents_release(&live);
    return error;
}

static void count_key(void *context, uint32_t item, struct slice key,
                      enum key_difference difference)
{
    struct preview *preview = context;
    const struct options *options = &preview->restore->session->options;
    bool deletes = options_have(options, OPTION_REPLACE) &&
                   !preview->restore->backup.contents.items[item].is_signed;
    if ((difference == KEY_ONLY_LIVE && !deletes) ||
        (difference == KEY_DIFFERS && options_have(options, OPTION_IF_ABSENT)))
        difference = KEY_EQUAL;
    struct tally *tally = &preview->tallies[item][difference];
    if (tally->keys++ == 0)
        tally->examples = json_array();
    if (tally->keys > EXAMPLES_MAX)
        return;
    json_t *example = json_object();
    output_json_bytes(example, "key", key);
    members_append(tally->examples, example);
}

// --- printing

static void print_json(const struct preview *preview)
{
    const struct restore *restore = preview->restore;
    json_t *keyspaces = json_array();
    for (size_t i = 0; i < restore->backup.contents.count; i++) {
        if (!gets_keys(restore, i))
            continue;
        json_t *keyspace = json_pack("{ss}", "name", restore->destinations[i]);
        for (size_t action = 0; action < KEY_DIFFERENCE_COUNT; action++) {
            const struct tally *tally = &preview->tallies[i][action];
            members_put(keyspace, actions[action],
                        json_pack("{sI,so}", "keys", (json_int_t)tally->keys, "examples",
                                  tally->keys > 0 ? json_incref(tally->examples) : json_array()));
        }
        members_append(keyspaces, keyspace);
    }
    output_json(json_pack("{ss,sb,so,sO}", "status", "success", "dry_run", true, "keyspaces",
                          keyspaces, "not_restored", restore->omissions));
}

static void print_tally(const char *action, const struct tally *tally)
{
    struct buf key;
    buf_init(&key, LONG_KEY_BYTES_MAX);
    printf("  would %s %" PRIu64 " key%s", action, tally->keys, tally->keys == 1 ? "" : "s");
    for (size_t i = 0; i < json_array_size(tally->examples); i++) {
        buf_clear(&key);
        (void)output_read_bytes(&key, json_array_get(tally->examples, i), "key");
        fputs(i == 0 ? ": " : ", ", stdout);
        output_printable(stdout, buf_slice(&key));
    }
    puts(tally->keys > EXAMPLES_MAX ? ", ..." : "");
    buf_release(&key);
}

static void print_text(const struct preview *preview)
{
    for (size_t i = 0; i < preview->restore->backup.contents.count; i++) {
        if (!gets_keys(preview->restore, i))
            continue;
        fputs("keyspace ", stdout);
        output_printable(stdout, slice_of_text(preview->restore->destinations[i]));
        puts(":");
        for (size_t action = 0; action < KEY_DIFFERENCE_COUNT; action++)
            print_tally(actions[action], &preview->tallies[i][action]);
    }
}

enum err restore_preview(struct restore *restore, struct errmsg *detail)
{
    size_t count = restore->backup.contents.count;
    struct preview preview = {.restore = restore, .now_ms = (uint64_t)time(NULL) * 1000};
    preview.tallies = memory_zeroed(count + 1, sizeof *preview.tallies);
    key_diff_init(&preview.diff);
    enum err error = backup_reader_walk(&restore->backup, add_saved, &preview, detail);
    for (size_t i = 0; i < count && error == ERR_OK; i++)
        if (gets_keys(restore, i))
            error = read_destination(&preview, i, detail);
    if (error == ERR_OK)
        error = key_diff_walk(&preview.diff, count_key, &preview, detail);
    if (error == ERR_OK && restore->session->output.json)
        print_json(&preview);
    else if (error == ERR_OK)
        print_text(&preview);
    for (size_t i = 0; i < count; i++)
        for (size_t action = 0; action < KEY_DIFFERENCE_COUNT; action++)
            json_decref(preview.tallies[i][action].examples);
    free(preview.tallies);
    key_diff_release(&preview.diff);
    return error;
}
