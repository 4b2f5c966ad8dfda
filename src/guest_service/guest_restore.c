#include "guest_service/guest_restore.h"

#include "app/annotations/annotation.h"
#include "app/annotations/annotation_proof.h"
#include "base/log.h"
#include "guest_service/guest_files.h"
#include "guest_service/lost_decisions.h"
#include "store/engine/store_logged.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define MARKER_FORMAT "recovered-%016" PRIx64

// --- annotations as recovered values

static bool find_source(struct slice value, uint64_t *space, struct dot *dot)
{
    struct annotation_proof proof;
    if (annotation_proof_read(annotation_value_proof(value), &proof) != ERR_OK)
        return false;
    *space = proof.space;
    *dot = proof.dot;
    return true;
}

static bool decode(struct slice key, struct slice value, struct annotation *out)
{
    struct annotation_id id;
    return annotation_key_decode(key, &id) == ERR_OK &&
           annotation_decode(&id, value, out) == ERR_OK;
}

// A recovered note carries the proof of its original write, exactly like a restored one.
static void append_copy(struct buf *out, const struct operation *former)
{
    struct annotation note;
    uint8_t via[ANNOTATION_VIA_BYTES_MAX];
    struct buf proof;
    if (!decode(former->key, former->value, &note) || note.proof.length > 0) {
        buf_append_slice(out, former->value);
        return;
    }
    buf_init(&proof, sizeof former->space + OPERATION_BYTES_MAX);
    annotation_proof_append(&proof, former);
    note.via = annotation_said_by(&note, via);
    note.proof = buf_slice(&proof);
    annotation_encode(out, &note);
    buf_release(&proof);
}

static uint64_t modified_ms(struct slice key, struct slice value)
{
    struct annotation note;
    return decode(key, value, &note) ? note.modified_ms : 0;
}

const struct guest_value_rules guest_restore_rules = {
    .find_source = find_source, .append_copy = append_copy, .modified_ms = modified_ms};

// --- the stores that were set aside

void guest_restore_init(struct guest_restore *restore)
{
    *restore = (struct guest_restore){.has_reported_missing = false};
    guest_formers_init(&restore->formers);
}

void guest_restore_release(struct guest_restore *restore)
{
    guest_formers_release(&restore->formers);
    globfree(&restore->directories);
}

static bool is_unrecovered(void *directory, uint64_t space)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/" MARKER_FORMAT, (const char *)directory, space);
    return access(path, F_OK) != 0;
}

// Nothing is written to a former store, so it has no completions to report.
static void ignore_notification(void *context)
{
    (void)context;
}

static void ignore_completion(void *context, uint64_t batch, enum err error)
{
    (void)context;
    (void)batch;
    (void)error;
}

// Leaves `out` unchanged if the directory has no data store.
static enum err open_store(const struct guest_options *options, const char *directory,
                           struct store_logged **out, struct errmsg *detail)
{
    char path[PATH_MAX];
    struct store_logged_config store_config = {.directory = path,
                                               .size_bytes_max = options->store_bytes_max,
                                               .durability = options->durability,
                                               .notify = ignore_notification,
                                               .done = ignore_completion};
    snprintf(path, sizeof path, "%s/data", directory);
    return access(path, F_OK) == 0 ? store_logged_open(&store_config, out, detail) : ERR_OK;
}

static void load_directory(struct guest_restore *restore, char *directory,
                           const struct guest_config *config)
{
    struct errmsg detail = {""};
    struct store_logged *store = NULL;
    enum err error = open_store(restore->options, directory, &store, &detail);
    if (error == ERR_OK && store != NULL) {
        struct store port = store_logged_port(store);
        error = guest_formers_load(&restore->formers, &port, config, is_unrecovered, directory);
        store_logged_close(store);
    }
    if (error != ERR_OK)
        log_line(LOG_WARNING, "cannot recover all notes from %s: %s; the next start tries again",
                 directory, detail.text[0] != '\0' ? detail.text : err_sentence(error));
}

void guest_restore_load(struct guest_restore *restore, const struct guest_options *options,
                        const struct guest_config *config)
{
    struct buf pattern;
    restore->options = options;
    buf_init(&pattern, 3 * PATH_MAX);
    for (const char *at = options->data_directory; *at != '\0'; at++)
        buf_append_format(&pattern, "%s%c", strchr("\\*?[", *at) != NULL ? "\\" : "", *at);
    buf_append_format(&pattern, "/" GUEST_FORMER_PREFIX "*/%c", '\0'); // only directories
    if (!pattern.overflown)
        (void)glob((const char *)pattern.bytes, 0, NULL, &restore->directories);
    buf_release(&pattern);
    for (size_t i = 0; i < restore->directories.gl_pathc; i++)
        load_directory(restore, restore->directories.gl_pathv[i], config);
}

// Returns false if the next start must try again.
static bool save_lost_decisions(const struct guest_restore *restore, struct guest_former *former,
                                struct replica *successor)
{
    struct errmsg detail = {""};
    struct store_logged *store = NULL;
    if (successor == NULL || !successor->space.setting.is_first_wins)
        return true;
    enum err error = open_store(restore->options, former->store, &store, &detail);
    if (error == ERR_OK && store != NULL) {
        struct store port = store_logged_port(store);
        error = lost_decisions_save(former->store, &port, former, successor);
        store_logged_close(store);
    }
    if (error != ERR_OK)
        log_line(LOG_WARNING,
                 "cannot list the lost decisions in %s: %s; the next start tries again",
                 (const char *)former->store,
                 detail.text[0] != '\0' ? detail.text : err_sentence(error));
    return error == ERR_OK;
}

static void log_report(const struct guest_former *former, const struct replica *replica)
{
    if (replica_is_keyspace(replica)) {
        log_line(LOG_INFO, "recovered %" PRIu64 " of this device's writes", former->recovered);
        return;
    }
    const char *what = replica->space.setting.has_owner ? "access and moderation records"
                                                        : "notes, edits and deletions";
    log_line(LOG_INFO, "recovered %" PRIu64 " %s in channel \"%s\"", former->recovered, what,
             replica->channel);
    if (former->report == GUEST_FORMER_PARTIAL)
        log_line(
            LOG_WARNING,
            "the cluster did not accept some %s in channel \"%s\"; keep %s, which still has them",
            what, replica->channel, (const char *)former->store);
}

// A guest downloads all its channels before it recovers the first, so by then each has a successor.
static void log_missing_channel(struct guest_restore *restore)
{
    const struct list *channels = &restore->formers.channels;
    for (const struct list *at = channels->next; at != channels && !restore->has_reported_missing;
         at = at->next) {
        const struct guest_former *former = LIST_ITEM(at, const struct guest_former, link);
        restore->has_reported_missing = !former->was_recovered && former->successor == 0;
        if (restore->has_reported_missing)
            log_line(LOG_WARNING,
                     "the restored cluster does not grant all channels that this device had; keep "
                     "%s, which has their notes, and ask for a new invitation",
                     (const char *)former->store);
    }
}

static void mark_recovered(const struct guest_former *former)
{
    char name[sizeof "recovered-" + 16];
    snprintf(name, sizeof name, MARKER_FORMAT, former->space);
    guest_files_write_marker(former->store, name);
}

bool guest_restore_record_finished(struct guest_restore *restore, const struct gossip *gossip)
{
    struct guest_former *former;
    bool has_list = false;
    while (gossip != NULL && (former = guest_recovery_take_report(&restore->formers)) != NULL) {
        struct replica *replica = replica_find(gossip, former->successor);
        if (former->report == GUEST_FORMER_RECOVERED) {
            mark_recovered(former);
            continue;
        }
        if (former->report == GUEST_FORMER_LIST_ANSWERED) {
            log_line(LOG_INFO, "%s",
                     former->upload.is_accepted
                         ? "uploaded the list of lost decisions"
                         : "the cluster did not take the list of lost decisions, "
                           "which needs write access and a paused keyspace");
            continue;
        }
        if (former->report == GUEST_FORMER_COMPLETE)
            former->must_repeat = !save_lost_decisions(restore, former, replica);
        has_list |= former->upload.list.length > 0;
        if (replica != NULL)
            log_report(former, replica);
        log_missing_channel(restore);
    }
    return has_list;
}
