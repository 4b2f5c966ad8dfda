#include "people/repair.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/gossip/control.h"
#include "people/adoption.h"
#include "people/publisher.h"

#include <stdlib.h>

enum {
    STEP_US = 20 * 1000,       // pause between the steps of a running scan
    LOOK_US = 2 * 1000 * 1000, // interval between checks whether a new scan is needed
    KEYS_PER_STEP = 128,
};

// The state of the scan that lists all registry entries and publishes their missing access and
// moderation records.
struct listing {
    bool is_running;
    bool is_waiting;       // the request for the next page is pending
    bool is_complete;      // the current or last scan has published all entries that it has read
    struct stamp revision; // the registry's version when the current or last scan began
    struct registry_page page;
};

// The state of the scan that publishes the display names of note authors. It visits the shared or
// moderated channels in name order.
struct naming {
    bool is_running;
    uint64_t input; // input_of(), a checksum of all channels, when the last scan began
    char channel[KEYSPACE_NAME_BYTES_MAX + 1];
    uint16_t slot; // with `after`, the scan's cursor within `channel`
    struct buf after;
};

struct repair {
    struct registry *registry;
    struct host *host;
    struct clock clock;
    repair_name_reader *read_name;
    uint64_t due_us;
    uint64_t look_us; // the earliest time at which the next scan may start
    struct listing listing;
    struct naming naming;
    struct adoption adoption;
    struct publisher publisher;
    bool is_closed;
};

// --- scanning the registry for unpublished entries

static void on_page(void *context, enum err error, const struct errmsg *detail)
{
    struct listing *listing = context;
    (void)detail;
    listing->is_waiting = false;
    listing->is_complete &= error == ERR_OK && !listing->page.is_unpublished;
    listing->is_running = error == ERR_OK && listing->page.slot < SLOTS;
    buf_release(&listing->page.entries);
}

static void start_listing(struct repair *repair)
{
    struct listing *listing = &repair->listing;
    struct stamp revision;
    if (registry_revision(repair->registry, &revision) != ERR_OK ||
        (listing->is_complete && stamp_compare(revision, listing->revision) == 0))
        return;
    *listing = (struct listing){.is_running = true,
                                .is_complete = true,
                                .revision = revision,
                                .page = {.kind = ENTRY_UNKNOWN}};
}

static void continue_listing(struct repair *repair)
{
    struct listing *listing = &repair->listing;
    if (!listing->is_waiting)
        listing->is_waiting =
            registry_list(repair->registry, &listing->page, on_page, listing) == ERR_OK;
}

// --- publishing the display names of authors

static void free_closed_repair(struct repair *repair)
{
    if (!repair->is_closed || repair->publisher.pending > 0)
        return;
    buf_release(&repair->naming.after);
    adoption_release(&repair->adoption);
    free(repair);
}

static void on_published(void *context, const struct reply *reply)
{
    struct repair *repair = context;
    repair->publisher.pending--;
    repair->publisher.is_incomplete |= reply->error != ERR_OK;
    free_closed_repair(repair);
}

// Returns a checksum that shows whether display names must be published again. It changes when a
// note or a display name changes, or when a channel becomes shared or moderated.
static uint64_t input_of(const struct gossip *gossip, uint32_t family)
{
    uint64_t sum = 0;
    for (const struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, const struct replica, link);
        const struct space *space = &replica->space;
        if (replica->keyspace == family)
            sum += hash64(slice_of(&space->digests.total, sizeof space->digests.total), space->id);
        else if (replica->keyspace == gossip->control_family)
            sum += space->id;
    }
    return sum;
}

// Moves the scan for authors' names to the next shared or moderated channel, or ends the scan after
// the last one.
static void next_channel(struct naming *naming, const struct gossip *gossip)
{
    const char *next = NULL;
    for (const struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, const struct replica, link);
        if (replica->keyspace == gossip->control_family &&
            strcmp(replica->channel, naming->channel) > 0 &&
            (next == NULL || strcmp(replica->channel, next) < 0))
            next = replica->channel;
    }
    naming->is_running = next != NULL;
    naming->slot = 0;
    buf_clear(&naming->after);
    if (next != NULL)
        memcpy(naming->channel, next, sizeof naming->channel);
}

static void start_naming(struct repair *repair, uint32_t family)
{
    const struct gossip *gossip = host_gossip(repair->host);
    struct naming *naming = &repair->naming;
    struct registry_root root;
    uint64_t input = input_of(gossip, family);
    if ((input == naming->input && !repair->publisher.is_incomplete) ||
        registry_root(repair->registry, &root) != ERR_OK)
        return;
    repair->publisher.control = root.control;
    repair->publisher.is_incomplete = false;
    naming->input = input;
    naming->channel[0] = '\0';
    next_channel(naming, gossip);
}

// Publishes the names of the authors of `entries`, a page of the current channel's keys.
static void publish_names(struct repair *repair, uint32_t family, struct slice entries)
{
    struct cursor in = cursor_of(entries);
    struct list_entry note;
    struct control_record name;
    while (list_entry_next(&in, &note))
        if (note.key.length >= CONTROL_AUTHOR_BYTES &&
            repair->read_name(repair->host, family, note.key.bytes, &name))
            publisher_publish(&repair->publisher, slice_of_text(repair->naming.channel), &name);
}

static void continue_naming(struct repair *repair, uint32_t family)
{
    const struct gossip *gossip = host_gossip(repair->host);
    struct naming *naming = &repair->naming;
    struct slice channel = slice_of_text(naming->channel);
    struct replica *notes = replica_find_named(gossip, family, channel);
    struct list_cursor cursor = {.slot = naming->slot, .key = buf_slice(&naming->after)};
    struct buf entries;
    struct buf after;
    buf_init(&entries, VALUE_BYTES_MAX);
    buf_init(&after, KEY_BYTES_MAX);
    if (notes == NULL || control_find(gossip, channel) == NULL ||
        space_list(&notes->space, slice_of(NULL, 0), &cursor, KEYS_PER_STEP, &entries) != ERR_OK)
        cursor = (struct list_cursor){.slot = SLOTS};
    buf_append_slice(&after, cursor.key);
    buf_release(&naming->after);
    naming->after = after;
    naming->slot = cursor.slot;
    publish_names(repair, family, buf_slice(&entries));
    buf_release(&entries);
    if (naming->slot >= SLOTS)
        next_channel(naming, gossip);
}

// --- scheduling

static const struct optimistic_keyspace *family_named(const struct repair *repair, const char *name)
{
    const struct cluster_map *map = host_map(repair->host);
    return map == NULL ? NULL : cluster_map_optimistic_named(map, slice_of_text(name));
}

static bool is_primary(const struct repair *repair)
{
    const struct optimistic_keyspace *control = family_named(repair, KEYSPACE_CONTROL);
    return control != NULL && control->primary != NODE_NONE &&
           control->primary == host_status(repair->host).self;
}

void repair_run(struct repair *repair)
{
    uint64_t now_us = repair->clock.ops->now_us(repair->clock.self);
    if (now_us < repair->due_us)
        return;
    repair->due_us = now_us + LOOK_US;
    // A restore imports the control channels before the registry.
    if (!is_primary(repair) || lineage_is_restoring(&host_map(repair->host)->lineage))
        return;
    const struct optimistic_keyspace *notes = family_named(repair, KEYSPACE_ANNOTATIONS);
    bool has_names = notes != NULL && repair->read_name != NULL;
    if (now_us >= repair->look_us) {
        repair->look_us = now_us + LOOK_US;
        if (!repair->listing.is_running)
            start_listing(repair);
        if (has_names && !repair->naming.is_running)
            start_naming(repair, notes->id);
    }
    if (repair->listing.is_running)
        continue_listing(repair);
    if (has_names && repair->naming.is_running)
        continue_naming(repair, notes->id);
    bool is_adopting =
        adoption_step(&repair->adoption, repair->registry, host_gossip(repair->host));
    if (is_adopting || repair->listing.is_running || repair->naming.is_running)
        repair->due_us = now_us + STEP_US;
}

uint64_t repair_due_us(const struct repair *repair)
{
    return family_named(repair, KEYSPACE_CONTROL) != NULL ? repair->due_us : UINT64_MAX;
}

struct repair *repair_open(struct registry *registry, struct host *host, struct clock clock,
                           repair_name_reader *read_name)
{
    struct repair *repair = memory_new(sizeof *repair);
    *repair =
        (struct repair){.registry = registry,
                        .host = host,
                        .clock = clock,
                        .read_name = read_name,
                        .publisher = {.host = host, .on_written = on_published, .context = repair}};
    buf_init(&repair->naming.after, KEY_BYTES_MAX);
    return repair;
}

void repair_close(struct repair *repair)
{
    repair->is_closed = true;
    free_closed_repair(repair);
}
