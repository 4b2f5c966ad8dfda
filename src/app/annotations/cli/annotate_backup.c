// Backups hold annotations as 'annotate export' writes them, with their authors' signatures.
#include "app/annotations/cli/annotate_backup.h"

#include "app/annotations/annotation.h"
#include "app/annotations/annotation_jsonld.h"
#include "app/annotations/annotation_proof.h"
#include "app/annotations/author_name.h"
#include "app/annotations/cli/annotate_backup_moderation.h"
#include "app/annotations/cli/annotate_backup_people.h"
#include "app/annotations/cli/annotate_backup_state.h"
#include "app/annotations/cli/channel_transfer.h"
#include "base/base64.h"
#include "json/members.h"

enum { PROOF_BYTES_MAX = 1 << 20 };

// Computes the id that identifies an annotation in a backup: the SHA-256 of the write that its
// author originally signed. The id stays the same when the annotation is imported into another
// cluster.
static enum err read_id(const json_t *item, struct sha256 *out, struct errmsg *detail)
{
    const json_t *text = json_object_get(item, ANNOTATION_JSONLD_PROOF);
    struct annotation_proof proof;
    struct annotation said;
    struct buf bytes;
    buf_init(&bytes, PROOF_BYTES_MAX);
    bool good = json_is_string(text) && base64_read(&bytes, slice_of_json(text)) == ERR_OK &&
                annotation_proof_read(buf_slice(&bytes), &proof) == ERR_OK &&
                annotation_decode(&proof.id, proof.value, &said) == ERR_OK;
    if (good)
        *out = sha256_of(said.proof.length > 0 ? said.proof : buf_slice(&bytes));
    buf_release(&bytes);
    return good ? ERR_OK
                : errmsg_set(
                      detail, ERR_VERSION,
                      "the node exported an annotation without its signature; upgrade the node");
}

struct visitor {
    signed_visit *visit;
    void *context;
};

static enum err visit_item(void *context, json_t *item, struct errmsg *detail)
{
    const struct visitor *visitor = context;
    struct sha256 id;
    enum err e = read_id(item, &id, detail);
    return e == ERR_OK ? visitor->visit(visitor->context, &id, item, detail) : e;
}

static enum err read_channel(struct client *client, const char *channel, signed_visit *visit,
                             void *context, struct errmsg *detail)
{
    struct visitor visitor = {.visit = visit, .context = context};
    return channel_for_each_stored(client, channel, visit_item, &visitor, detail);
}

static enum err back_up_channel(struct client *client, const char *channel, const json_t *items,
                                struct signed_counts *counts, struct errmsg *detail)
{
    long long sums[CHANNEL_SUMS] = {0};
    enum err e = channel_send(client, channel, items, sums, detail);
    counts->stored =
        (uint64_t)(sums[CHANNEL_CREATED] + sums[CHANNEL_REPLACED] + sums[CHANNEL_UNCHANGED]);
    counts->rejected = (uint64_t)sums[CHANNEL_UNPROVEN];
    return e;
}

static enum err save_state(struct client *client, json_t **state, struct errmsg *detail)
{
    enum err error = annotate_backup_save_state(client, state, detail);
    return error == ERR_OK && *state != NULL ? annotate_backup_save_people(client, *state, detail)
                                             : error;
}

static void restore_state(struct client *client, const json_t *state, bool is_new_cluster,
                          json_t *omissions)
{
    annotate_backup_restore_state(client, state, is_new_cluster, omissions);
    annotate_backup_admit_guests(client, state, omissions);
}

const struct signed_family annotate_backup = {.name = "annotations",
                                              .state_channel = AUTHOR_NAMES_CHANNEL,
                                              .read = read_channel,
                                              .write = back_up_channel,
                                              .save_state = save_state,
                                              .save_moderation = annotate_backup_save_moderation,
                                              .restore_moderation =
                                                  annotate_backup_restore_moderation,
                                              .restore_authors = annotate_backup_restore_people,
                                              .restore_member = annotate_backup_restore_author_key,
                                              .restore_state = restore_state};
