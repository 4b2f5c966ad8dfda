#include "people/registry.h"

#include "base/check.h"
#include "core/executor/conditional.h"
#include "core/gossip/control.h"
#include "people/publisher.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

enum {
    RETRY_US = 20 * 1000,
    JOB_US = 20 * 1000 * 1000, // a change or listing is not retried after this time
    // After this time, a change stops trying to publish its access records and leaves them to the
    // background task in repair.h.
    PUBLISH_US = 2 * 1000 * 1000,
    STEPS_PER_RUN = 128,
    RECEIPT_BYTES = 16,
};

struct job {
    struct list link;
    registry_change *change;
    void *argument;
    struct registry_page *page; // NULL unless the job is a listing
    registry_done *done;
    void *context;
    uint64_t deadline_us;
    bool may_have_committed;
};

// The next step of the change or listing at the head of the queue.
enum phase {
    PHASE_START,
    PHASE_DRAFT,
    PHASE_COMMIT,
    PHASE_COMMITTED,
    PHASE_RECEIPT,
    PHASE_CONFIRM,
    PHASE_PUBLISH,
    PHASE_PUBLISHED
};

struct registry {
    struct host *host;
    struct clock clock;
    struct list jobs;
    unsigned job_count;
    enum phase phase;
    struct draft draft;
    struct draft_item *fetching; // the item whose read is outstanding
    unsigned listed_count; // in a listing, how many of the first items in `draft` form the page
    uint16_t next_slot;    // with `next_key`, the cursor of the listing's next page
    struct entry_key next_key;
    uint8_t receipt[RECEIPT_BYTES]; // a random ID that is stored with the current commit
    bool is_waiting;                // a request to the node is pending, not counting `publisher`'s
    enum err error;                 // the result of the last request for which `is_waiting` was set
    uint64_t resume_us; // when the current job retries after a pause; 0 if it is not paused
    uint64_t publish_deadline_us;
    struct publisher publisher;
    struct registry_remote remote; // all zero except on a guest
    bool has_author;
    struct signing_secret author; // for registry_take_author
    bool is_closed;
};

static uint64_t now_us(const struct registry *registry)
{
    return registry->clock.ops->now_us(registry->clock.self);
}

static struct job *first_job(const struct registry *registry)
{
    return list_empty(&registry->jobs) ? NULL : LIST_ITEM(registry->jobs.next, struct job, link);
}

static const struct map_keyspace *keyspace_of(const struct registry *registry)
{
    const struct cluster_map *map = host_map(registry->host);
    return map == NULL ? NULL : cluster_map_keyspace_named(map, slice_of_text(KEYSPACE_REGISTRY));
}

void registry_random(void *out, size_t length)
{
    ssize_t filled;
    do
        filled = getrandom(out, length, 0);
    while (filled < 0 && errno == EINTR);
    CHECK(filled == (ssize_t)length);
}

// --- lookups in the local copy

struct lookup {
    // Set by on_lookup or look_up, whichever finishes first. The function that finishes second
    // frees this struct.
    bool is_over;
    enum err error;
    struct stamp stamp;
    struct buf *value;
};

static void on_lookup(void *context, const struct reply *reply)
{
    struct lookup *lookup = context;
    if (lookup->is_over) {
        free(lookup);
        return;
    }
    lookup->is_over = true;
    lookup->error =
        reply->error == ERR_OK || reply->error == ERR_NOT_FOUND ? reply->error : ERR_UNAVAILABLE;
    lookup->stamp = reply->stamp;
    buf_append_slice(lookup->value, reply->value);
}

// Reads one entry from this member's copy of the registry. Always initializes `value`, which the
// caller must release.
static enum err look_up(struct registry *registry, struct entry_key key, struct buf *value,
                        struct stamp *stamp)
{
    const struct map_keyspace *keyspace = keyspace_of(registry);
    buf_init(value, VALUE_BYTES_MAX);
    if (keyspace == NULL)
        return host_map(registry->host) == NULL ? ERR_UNAVAILABLE : ERR_NOT_FOUND;
    struct lookup *lookup = memory_new(sizeof *lookup);
    *lookup = (struct lookup){.error = ERR_UNAVAILABLE, .value = value};
    struct request request = {.kind = REQUEST_READ,
                              .keyspace = keyspace->keyspace.id,
                              .key = entry_key_slice(&key),
                              .consistency = CONSISTENCY_LOCAL};
    host_request(registry->host, &request, on_lookup, lookup);
    enum err error = lookup->error;
    *stamp = lookup->stamp;
    if (lookup->is_over)
        free(lookup);
    else
        lookup->is_over = true;
    return error;
}

enum err registry_entry(struct registry *registry, struct entry_key key, struct buf *value)
{
    struct stamp stamp;
    return look_up(registry, key, value, &stamp);
}

enum err registry_root(struct registry *registry, struct registry_root *out)
{
    struct buf value;
    struct stamp stamp;
    enum err error = look_up(registry, entry_key_of(ENTRY_ROOT, slice_of(NULL, 0)), &value, &stamp);
    if (error == ERR_OK)
        error = registry_root_decode(buf_slice(&value), out);
    buf_release(&value);
    return error;
}

enum err registry_person(struct registry *registry, const uint8_t id[PERSON_ID_BYTES],
                         struct person *out)
{
    struct buf value;
    struct stamp stamp;
    struct entry_key key = entry_key_of(ENTRY_PERSON, slice_of(id, PERSON_ID_BYTES));
    enum err error = look_up(registry, key, &value, &stamp);
    if (error == ERR_OK)
        error = person_decode(id, buf_slice(&value), out);
    buf_release(&value);
    return error;
}

enum err registry_sign_outs(struct registry *registry, const uint8_t id[PERSON_ID_BYTES],
                            struct sign_outs *out)
{
    struct buf value;
    struct entry_key key = entry_key_of(ENTRY_SIGN_OUTS, slice_of(id, PERSON_ID_BYTES));
    enum err error = registry_entry(registry, key, &value);
    *out = (struct sign_outs){0};
    if (error == ERR_OK)
        error = entry_decode_sign_outs(buf_slice(&value), out);
    buf_release(&value);
    return error == ERR_NOT_FOUND ? ERR_OK : error;
}

enum err registry_revision(struct registry *registry, struct stamp *out)
{
    struct buf value;
    enum err error =
        look_up(registry, entry_key_of(ENTRY_REVISION, slice_of(NULL, 0)), &value, out);
    buf_release(&value);
    return error;
}

// --- callbacks for the local node's replies

static bool awaits_reply(const struct registry *registry)
{
    return registry->is_waiting || registry->publisher.pending > 0;
}

static void free_if_closed(struct registry *registry)
{
    if (!registry->is_closed || awaits_reply(registry))
        return;
    draft_clear(&registry->draft);
    free(registry);
}

static void end_request(struct registry *registry, enum err error)
{
    registry->is_waiting = false;
    registry->error = error;
    free_if_closed(registry);
}

static void on_fetched(void *context, const struct reply *reply)
{
    struct registry *registry = context;
    bool is_read = reply->error == ERR_OK || reply->error == ERR_NOT_FOUND;
    if (is_read)
        draft_supply(registry->fetching, reply);
    end_request(registry, is_read ? ERR_OK : reply->error);
}

static void on_listed(void *context, const struct reply *reply)
{
    struct registry *registry = context;
    struct cursor in = cursor_of(reply->entries);
    struct list_entry listed;
    struct slice value;
    while (list_entry_next(&in, &listed)) {
        struct entry_key key = entry_key_of(ENTRY_UNKNOWN, listed.key);
        draft_get(&registry->draft, &key, &value);
    }
    registry->listed_count = registry->draft.count;
    registry->next_slot = reply->cursor.slot;
    registry->next_key = entry_key_of(ENTRY_UNKNOWN, reply->cursor.key);
    end_request(registry, reply->error);
}

// Handles the reply to a setup step, such as creating the registry keyspace. If the step has
// succeeded, or another member has already done it, the current job starts over.
static void on_prepared(void *context, const struct reply *reply)
{
    enum err error = conditional_outcome(reply);
    end_request(context, error == ERR_OK || error == ERR_EXISTS ? ERR_RETRY : error);
}

static void on_committed(void *context, const struct reply *reply)
{
    end_request(context, conditional_outcome(reply));
}

// Finds out whether a commit with an unknown outcome was applied. Each commit stores a random ID
// (the receipt), and `reply` has the stored one. Reports ERR_MISMATCH if it is not the current
// commit's.
static void on_receipt(void *context, const struct reply *reply)
{
    struct registry *registry = context;
    bool is_read = reply->error == ERR_OK || reply->error == ERR_NOT_FOUND;
    bool is_applied = slice_equal(reply->value, slice_of(registry->receipt, RECEIPT_BYTES));
    end_request(registry, !is_read ? reply->error : is_applied ? ERR_OK : ERR_MISMATCH);
}

static void on_confirmed(void *context, const struct reply *reply)
{
    (void)reply;
    end_request(context, ERR_OK);
}

static void on_registry_published(void *context, const struct reply *reply)
{
    struct registry *registry = context;
    registry->publisher.pending--;
    registry->publisher.is_incomplete |= reply->error != ERR_OK;
    free_if_closed(registry);
}

static void ask(struct registry *registry, const struct request *request, host_reply *on_reply)
{
    registry->is_waiting = true;
    host_request(registry->host, request, on_reply, registry);
}

// --- the steps of a job

static void fill_page(const struct registry *registry, struct registry_page *page)
{
    struct slice value;
    buf_release(&page->entries);
    buf_init(&page->entries, DRAFT_ITEMS_MAX * (size_t)VALUE_BYTES_MAX);
    for (unsigned i = 0; i < registry->listed_count; i++) {
        const struct draft_item *item = &registry->draft.items[i];
        if (!draft_item_value(item, &value))
            continue;
        buf_append_counted(&page->entries, entry_key_slice(&item->key));
        buf_append_counted(&page->entries, value);
    }
    page->is_unpublished = registry->publisher.is_incomplete;
    page->slot = registry->next_slot;
    page->after = registry->next_key;
}

static void finish(struct registry *registry, enum err error, const struct errmsg *detail)
{
    struct job *job = LIST_ITEM(list_take_first(&registry->jobs), struct job, link);
    struct errmsg standard = {""};
    if (error == ERR_OK && job->page != NULL)
        fill_page(registry, job->page);
    registry->job_count--;
    registry->phase = PHASE_START;
    if (detail == NULL && error != ERR_OK)
        errmsg_set(
            &standard, error, "cannot use the registry of people: %s",
            error == ERR_TOO_LARGE
                ? "its two keyspaces (one strong, one optimistic) cannot be created, because "
                  "the cluster has reached its keyspace limit; delete a keyspace"
                : err_sentence(error));
    job->done(job->context, error, detail != NULL ? detail : &standard);
    free(job);
}

// Pauses the job and continues it at `phase` if the error is transient. Otherwise fails the job.
static void retry_or_fail(struct registry *registry, struct job *job, enum err error,
                          enum phase phase)
{
    bool is_unknown = error == ERR_UNKNOWN || error == ERR_UNDECIDED;
    bool is_transient =
        is_unknown || error == ERR_MISMATCH || error == ERR_RETRY || error == ERR_BUSY;
    job->may_have_committed |= is_unknown;
    registry->phase = phase;
    if (is_transient && now_us(registry) < job->deadline_us)
        registry->resume_us = now_us(registry) + RETRY_US;
    else if (job->may_have_committed)
        finish(registry, ERR_UNKNOWN, NULL);
    else
        finish(registry, is_transient ? ERR_BUSY : error, NULL);
}

static void start(struct registry *registry, const struct job *job)
{
    const struct map_keyspace *keyspace = keyspace_of(registry);
    draft_clear(&registry->draft);
    registry->phase = PHASE_DRAFT;
    registry->listed_count = 0;
    registry->next_slot = SLOTS;
    if (now_us(registry) >= job->deadline_us) {
        finish(registry, job->may_have_committed ? ERR_UNKNOWN : ERR_BUSY, NULL);
    } else if (host_map(registry->host) == NULL) {
        finish(registry, ERR_UNAVAILABLE, NULL);
    } else if (host_status(registry->host).roams) {
        finish(registry, ERR_ROAMING, NULL);
    } else if (job->page != NULL && keyspace != NULL) {
        struct request request = {
            .kind = REQUEST_LIST,
            .keyspace = keyspace->keyspace.id,
            .list.prefix = slice_of_text(entry_prefix(job->page->kind)),
            .list.cursor = {job->page->slot, entry_key_slice(&job->page->after)},
            .list.limit = REGISTRY_PAGE_ENTRIES_MAX};
        ask(registry, &request, on_listed);
    }
}

static void fetch(struct registry *registry, struct draft_item *item)
{
    const struct map_keyspace *keyspace = keyspace_of(registry);
    if (keyspace == NULL) {
        draft_supply(item, &(struct reply){.error = ERR_NOT_FOUND});
        return;
    }
    struct request request = {.kind = REQUEST_READ,
                              .keyspace = keyspace->keyspace.id,
                              .key = entry_key_slice(&item->key)};
    registry->fetching = item;
    ask(registry, &request, on_fetched);
}

static void commit(struct registry *registry, host_reply *on_reply)
{
    struct buf steps;
    struct entry_key revision = entry_key_of(ENTRY_REVISION, slice_of(NULL, 0));
    buf_append_u8(draft_put(&registry->draft, &revision, 0), 0);
    struct request request =
        draft_commit_request(&registry->draft, keyspace_of(registry)->keyspace.id, &steps);
    ask(registry, &request, on_reply);
    buf_release(&steps);
}

// --- commits with an unknown outcome
//
// A change must not run again after its commit was applied: it would see its own writes, and fail
// or take effect twice. Each commit therefore replaces this member's receipt with a random value,
// on the condition that the receipt is unchanged. After an unknown outcome, the same commit is sent
// again. Once it is rejected, no earlier copy can be applied later, and the receipt shows whether
// one was applied before.

static struct entry_key receipt_key(const struct registry *registry)
{
    return entry_key_of_id(ENTRY_RECEIPT, host_status(registry->host).store_id);
}

static void add_receipt(struct registry *registry)
{
    struct entry_key key = receipt_key(registry);
    struct slice previous;
    draft_get(&registry->draft, &key, &previous);
    if (draft_next_wanted(&registry->draft) != NULL) {
        registry->phase = PHASE_DRAFT;
        return;
    }
    registry_random(registry->receipt, RECEIPT_BYTES);
    buf_append(draft_put(&registry->draft, &key, 0), registry->receipt, RECEIPT_BYTES);
    registry->phase = PHASE_COMMIT;
}

static void send_commit(struct registry *registry)
{
    registry->phase = PHASE_COMMITTED;
    commit(registry, on_committed);
}

static void end_commit(struct registry *registry, struct job *job, enum err error)
{
    if (error == ERR_OK) {
        registry->phase = PHASE_CONFIRM;
    } else if (error != ERR_MISMATCH) {
        retry_or_fail(registry, job, error, PHASE_COMMIT);
    } else if (registry->phase == PHASE_COMMITTED && job->may_have_committed) {
        struct entry_key key = receipt_key(registry);
        struct request request = {.kind = REQUEST_READ,
                                  .keyspace = keyspace_of(registry)->keyspace.id,
                                  .key = entry_key_slice(&key)};
        registry->phase = PHASE_RECEIPT;
        ask(registry, &request, on_receipt);
    } else {
        job->may_have_committed = false;
        retry_or_fail(registry, job, error, PHASE_START);
    }
}

// --- running a change

struct change registry_keyspace_creation(const struct host *host)
{
    struct node_status status = host_status(host);
    uint8_t members = host_map(host)->node_count;
    return (struct change){.kind = CHANGE_KEYSPACE_CREATE,
                           .name = KEYSPACE_REGISTRY,
                           .strategy = STRATEGY_FULL,
                           .replication_factor = 1,
                           .min_in_sync = node_status_min_in_sync(&status, members),
                           .sets_primaries = true,
                           .primaries = PRIMARIES_ONE};
}

static void create_keyspace(struct registry *registry)
{
    struct change change = registry_keyspace_creation(registry->host);
    ask(registry, &(struct request){.kind = REQUEST_CHANGE, .change = &change}, on_prepared);
}

static void create_root(struct registry *registry, const struct entry_key *key)
{
    struct registry_root root;
    registry_random(&root, sizeof root);
    draft_restart(&registry->draft, registry->draft.now_ms);
    registry_root_encode(draft_put(&registry->draft, key, 0), &root);
    commit(registry, on_prepared);
}

static void create_control_family(struct registry *registry)
{
    struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .name = KEYSPACE_CONTROL,
                            .optimistic = optimistic_keyspace_default()};
    struct optimistic_keyspace *family = &change.optimistic;
    snprintf(family->name, sizeof family->name, "%s", KEYSPACE_CONTROL);
    family->is_family = family->is_signed = family->has_owner = true;
    family->owner = signing_key_of(&registry->publisher.control);
    registry_random(&family->secret, sizeof family->secret);
    ask(registry, &(struct request){.kind = REQUEST_CHANGE, .change = &change}, on_prepared);
}

// Commits the writes of a change that has run successfully. Before that, it creates whichever of
// these is missing: the registry keyspace, the entry with the cluster's secrets (the root), and the
// keyspace for published access records. Each of these setup steps restarts the job.
static void conclude(struct registry *registry, const struct entry_key *root_key,
                     bool is_root_stored)
{
    const struct cluster_map *map = host_map(registry->host);
    struct registry_root root;
    struct slice value;
    bool has_root = draft_get(&registry->draft, root_key, &value);
    enum err error = has_root ? registry_root_decode(value, &root) : ERR_OK;
    bool has_writes = draft_has_writes(&registry->draft);
    if (has_root && error == ERR_OK)
        registry->publisher.control = root.control;
    registry->phase = PHASE_PUBLISH;
    registry->publish_deadline_us = 0;
    if (error != ERR_OK || (!has_root && !has_writes))
        finish(registry, error, NULL);
    else if (keyspace_of(registry) == NULL)
        create_keyspace(registry);
    else if (!has_root)
        create_root(registry, root_key);
    else if (!is_root_stored) // the change itself wrote the root entry, as a restore does
        commit(registry, on_prepared);
    else if (cluster_map_optimistic_named(map, slice_of_text(KEYSPACE_CONTROL)) == NULL)
        create_control_family(registry);
    else if (has_writes)
        add_receipt(registry);
}

static void run_change(struct registry *registry, const struct job *job)
{
    struct draft *draft = &registry->draft;
    struct entry_key root_key = entry_key_of(ENTRY_ROOT, slice_of(NULL, 0));
    struct errmsg detail = {""};
    struct slice value;
    struct draft_item *wanted = draft_next_wanted(draft);
    if (wanted != NULL) {
        fetch(registry, wanted);
        return;
    }
    draft_restart(draft, registry->clock.ops->wall_ms(registry->clock.self));
    draft->gossip = host_gossip(registry->host);
    bool is_root_stored = draft_get(draft, &root_key, &value);
    enum err error = job->change != NULL ? job->change(draft, job->argument, &detail) : ERR_OK;
    if (draft_next_wanted(draft) != NULL)
        return;
    if (error != ERR_OK)
        finish(registry, error, &detail);
    else
        conclude(registry, &root_key, is_root_stored);
}

// Waits until this member's copy of the registry has the commit, by sending a linearizable read.
// Such a read returns only when the local copy is up to date, so later local lookups see the
// change.
static void confirm(struct registry *registry)
{
    struct entry_key key = entry_key_of(ENTRY_REVISION, slice_of(NULL, 0));
    struct request request = {.kind = REQUEST_READ,
                              .keyspace = keyspace_of(registry)->keyspace.id,
                              .key = entry_key_slice(&key)};
    registry->phase = PHASE_PUBLISH;
    ask(registry, &request, on_confirmed);
}

static void publish(struct registry *registry)
{
    struct slice value;
    if (registry->publish_deadline_us == 0)
        registry->publish_deadline_us = now_us(registry) + PUBLISH_US;
    registry->phase = PHASE_PUBLISHED;
    registry->publisher.is_incomplete = false;
    for (unsigned i = 0; i < registry->draft.count; i++) {
        const struct draft_item *item = &registry->draft.items[i];
        if (draft_item_value(item, &value))
            publisher_publish_entry(&registry->publisher, entry_key_slice(&item->key), value);
    }
}

static void end_publishing(struct registry *registry, const struct job *job)
{
    bool is_incomplete = registry->publisher.is_incomplete;
    // Retry if some access records could not be published yet. A listing does not retry, because a
    // record may be waiting for a channel deletion that only a later page publishes.
    if (is_incomplete && job->page == NULL && now_us(registry) < registry->publish_deadline_us) {
        registry->phase = PHASE_PUBLISH;
        registry->resume_us = now_us(registry) + RETRY_US;
        return;
    }
    finish(registry, ERR_OK, NULL);
}

static void step(struct registry *registry, struct job *job)
{
    enum err error = registry->error;
    registry->error = ERR_OK;
    if (registry->phase == PHASE_COMMITTED || registry->phase == PHASE_RECEIPT)
        end_commit(registry, job, error);
    else if (error != ERR_OK)
        retry_or_fail(registry, job, error, PHASE_START);
    else if (registry->phase == PHASE_START)
        start(registry, job);
    else if (registry->phase == PHASE_DRAFT)
        run_change(registry, job);
    else if (registry->phase == PHASE_COMMIT)
        send_commit(registry);
    else if (registry->phase == PHASE_CONFIRM)
        confirm(registry);
    else if (registry->phase == PHASE_PUBLISH)
        publish(registry);
    else
        end_publishing(registry, job);
}

// --- the queue

bool registry_wants_run(const struct registry *registry)
{
    return registry->job_count > 0 && !awaits_reply(registry) && registry->resume_us == 0;
}

uint64_t registry_due_us(const struct registry *registry)
{
    return registry->resume_us != 0 ? registry->resume_us : UINT64_MAX;
}

void registry_run(struct registry *registry)
{
    if (registry->resume_us != 0 && now_us(registry) >= registry->resume_us)
        registry->resume_us = 0;
    for (unsigned i = 0; i < STEPS_PER_RUN && registry_wants_run(registry); i++)
        step(registry, first_job(registry));
}

bool registry_is_full(const struct registry *registry)
{
    return registry->job_count == REGISTRY_JOBS_MAX || registry->is_closed;
}

static enum err enqueue(struct registry *registry, const struct job *job)
{
    if (registry_is_full(registry))
        return ERR_BUSY;
    struct job *queued = memory_copy(job, sizeof *job);
    queued->deadline_us = now_us(registry) + JOB_US;
    list_init(&queued->link);
    list_append(&registry->jobs, &queued->link);
    registry->job_count++;
    return ERR_OK;
}

enum err registry_submit(struct registry *registry, registry_change *change, void *argument,
                         registry_done *done, void *context)
{
    return enqueue(
        registry,
        &(struct job){.change = change, .argument = argument, .done = done, .context = context});
}

enum err registry_redeem(struct registry *registry, struct redemption *redemption,
                         registry_done *done, void *context)
{
    registry_random(&redemption->author, sizeof redemption->author);
    return registry_submit(registry, change_redeem, redemption, done, context);
}

enum err registry_list(struct registry *registry, struct registry_page *page, registry_done *done,
                       void *context)
{
    return enqueue(registry, &(struct job){.page = page, .done = done, .context = context});
}

struct registry *registry_open(struct host *host, struct clock clock)
{
    struct registry *registry = memory_zeroed(1, sizeof *registry);
    registry->host = host;
    registry->clock = clock;
    registry->publisher =
        (struct publisher){.host = host, .on_written = on_registry_published, .context = registry};
    list_init(&registry->jobs);
    return registry;
}

void registry_pass_author(struct registry *registry, const struct signing_secret *key)
{
    registry->has_author = true;
    registry->author = *key;
}

bool registry_take_author(struct registry *registry, struct signing_secret *out)
{
    if (!registry->has_author)
        return false;
    registry->has_author = false;
    *out = registry->author;
    return true;
}

void registry_set_remote(struct registry *registry, struct registry_remote remote)
{
    registry->remote = remote;
}

void registry_decide(struct registry *registry, struct decision *decision, registry_done *done,
                     void *context)
{
    const struct registry_remote *remote = &registry->remote;
    struct moderation *moderation = &decision->moderation;
    const struct control_record *record = &moderation->record;
    const struct gossip *gossip = host_gossip(registry->host);
    struct replica *control =
        gossip != NULL ? control_find(gossip, slice_of_text(moderation->channel.name)) : NULL;
    moderation->is_contradicted =
        control_is_active(control, record->kind, control_record_subject(record)) != record->active;
    if (remote->self != NULL)
        remote->submit(remote->self, decision, done, context);
    else
        CHECK(registry_submit(registry, change_decide, decision, done, context) == ERR_OK);
}

void registry_close(struct registry *registry)
{
    if (registry->remote.self != NULL)
        registry->remote.cancel(registry->remote.self);
    registry->is_closed = true;
    while (registry->job_count > 0)
        finish(registry, ERR_UNKNOWN, NULL);
    free_if_closed(registry);
}
