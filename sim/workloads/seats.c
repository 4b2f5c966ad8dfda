// Clients at random nodes compete for seats in a first-wins keyspace (rules R30 and R31).
//
// All stable reads of a seat return the same booking. In the end, every node reports that booking
// as final, and every other acknowledged one as rejected. Every other seat is sold together with a
// ticket, and no read shows one without the other (rules R41 and R42).
//
// Every fourth seat has one key per rival. Each rival writes its own on the condition that the
// other's is absent, so only that condition keeps both from becoming final.

#include "core/first_wins/decision_acceptor.h"
#include "core/first_wins/decisions.h"
#include "core/gossip/upkeep.h"
#include "core/space/write_status.h"
#include "model/conditional_codec.h"
#include "sim/workloads/workload.h"
#include <stdio.h>

enum {
    RIVALS = 2,
    DEPARTED_MAX = 256,
    RACE_US = 300 * 1000,
    READ_US = 2 * 1000 * 1000,
    SEATS_POLL_US = 500 * 1000,
    SEATS_POLLS_MAX = 400,
    TAG_BYTES_MAX = 16
};

_Static_assert(RIVALS *WORKLOAD_ACTS_MAX < LEDGER_TAGS_MAX, "each booking has a tag");

struct seat {
    struct workload *workload;
    char name[16];
    char ticket[24];     // empty if the seat is sold alone
    char rival_name[24]; // the key of the second rival; empty if both write `name`
    unsigned booking_count;
    unsigned winner; // the tag that stable reads have returned, or 0
};

struct booking {
    struct seat *seat;
    const char *key;      // borrowed from the seat
    unsigned tag;         // its value
    struct stamp version; // zero unless it was acknowledged
};

// The newest state that a store's acceptor has synced.
struct synced_vote {
    uint64_t store_id;
    uint64_t log_epoch;
    struct stamp promised;
    struct stamp accepted;
    uint64_t index;
};

struct seats {
    struct synced_vote votes[NODES_MAX]; // by the node's index
    struct seat all[WORKLOAD_ACTS_MAX];
    struct booking bookings[RIVALS * WORKLOAD_ACTS_MAX];
    unsigned count;
    unsigned booking_count;
    uint64_t departed[DEPARTED_MAX]; // the stores of removed nodes that did not wait for the log
    unsigned departed_count;
    struct proposed_entry newest; // that any node has accepted
    uint32_t keyspace;            // 0 until it exists
};

// --- the keyspace

static void on_changed(void *context, const struct reply *reply)
{
    cluster_sim_trace(context, "change of the first-wins keyspace: %s", err_name(reply->error));
}

// Repeats a creation or a deletion until the map has `count` optimistic keyspaces.
static void change_keyspaces(struct workload *workload, const struct change *change, unsigned count)
{
    struct cluster_sim *cluster = workload->cluster;
    const struct request request = {.kind = REQUEST_CHANGE, .change = change};
    for (unsigned polls = 0; polls < SEATS_POLLS_MAX && cluster->violation == NULL; polls++) {
        cluster_sim_request(workload_any_node(workload), &request, on_changed, cluster);
        workload_wait(workload, SEATS_POLL_US);
        if (cluster->newest.optimistic_count == count)
            return;
    }
    cluster_sim_violation(cluster, "the first-wins keyspace cannot be created or deleted");
}

static void seats_prepare(struct workload *workload)
{
    struct seats *seats = workload->state;
    struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    snprintf(change.optimistic.name, sizeof change.optimistic.name, "seats");
    change.optimistic.is_first_wins = true;
    change.optimistic.secret = rng_u64(&workload->rng);
    change.optimistic.rumor_ms = 200;
    change.optimistic.anti_entropy_ms = 1000;
    change.optimistic.stability_ms = 200 + workload_draw(workload, 800);
    unsigned others = workload->cluster->newest.optimistic_count;
    change_keyspaces(workload, &change, others + 1);
    if (workload->cluster->violation == NULL)
        seats->keyspace = workload->cluster->newest.optimistic[others].id;
}

// --- clients

static void note_winner(struct seat *seat, unsigned tag)
{
    if (tag == 0 || (seat->winner != 0 && seat->winner != tag))
        cluster_sim_violation(seat->workload->cluster, "%s has the final bookings %u and %u",
                              seat->name, seat->winner, tag);
    seat->winner = tag;
}

static void on_seats_read(void *context, const struct reply *reply)
{
    struct seat *seat = context;
    struct cursor value = cursor_of(reply->value);
    seat->workload->pending--;
    seat->workload->operations++;
    if (reply->error == ERR_OK)
        note_winner(seat, ledger_read_tag(&value));
}

static void on_pair_read(void *context, const struct reply *reply)
{
    struct seat *seat = context;
    struct cursor in = cursor_of(reply->value);
    struct step_result first, second;
    seat->workload->pending--;
    if (reply->error == ERR_OK &&
        (cursor_varint(&in) != 0 || !step_result_next(&in, &first) ||
         !step_result_next(&in, &second) || stamp_compare(first.stamp, second.stamp) != 0))
        cluster_sim_violation(seat->workload->cluster, "%s and its ticket differ", seat->name);
}

// Returns a transaction that runs the step on the seat and on its ticket. The caller releases
// `room`.
static struct request pair_request(const struct seat *seat, struct conditional_step step,
                                   struct buf *room)
{
    const struct seats *seats = seat->workload->state;
    conditional_begin(room, (struct operation_id){0});
    step.key = slice_of_text(seat->name);
    if (step.kind == STEP_PUT)
        conditional_append(room,
                           &(struct conditional_step){.kind = STEP_IF_ABSENT, .key = step.key});
    conditional_append(room, &step);
    step.key = slice_of_text(seat->ticket);
    conditional_append(room, &step);
    return conditional_request(seats->keyspace, buf_slice(room));
}

static void read_pair(struct seat *seat, struct sim_node *node, bool only_stable)
{
    struct buf steps;
    struct request request =
        pair_request(seat, (struct conditional_step){.kind = STEP_GET}, &steps);
    request.only_stable = only_stable;
    seat->workload->pending++;
    cluster_sim_request(node, &request, on_pair_read, seat);
    buf_release(&steps);
}

static void read_seat(struct workload *workload, unsigned number)
{
    struct seats *seats = workload->state;
    struct seat *seat = &seats->all[number];
    const struct request request = {.kind = REQUEST_READ,
                                    .keyspace = seats->keyspace,
                                    .key = slice_of_text(seat->name),
                                    .only_stable = true};
    struct sim_node *node = workload_any_node(workload);
    workload->pending++;
    cluster_sim_request(node, &request, on_seats_read, seat);
    if (seat->rival_name[0] != '\0') {
        struct request second = request;
        second.key = slice_of_text(seat->rival_name);
        workload->pending++;
        cluster_sim_request(node, &second, on_seats_read, seat);
    }
    if (seat->ticket[0] != '\0') {
        read_pair(seat, node, true);
        read_pair(seat, node, false);
    }
}

static void on_booked(void *context, const struct reply *reply)
{
    struct booking *booking = context;
    struct workload *workload = booking->seat->workload;
    workload->pending--;
    workload->operations++;
    cluster_sim_trace(workload->cluster, "booking %u of %s: %s", booking->tag, booking->seat->name,
                      err_name(reply->error));
    if (conditional_outcome(reply) != ERR_OK)
        return;
    booking->version = reply->stamp;
    ledger_on_tag_acknowledged(&workload->cluster->ledger, booking->tag);
}

// The caller releases `room`.
static struct request booking_request(const struct booking *booking, struct slice value,
                                      struct buf *room)
{
    const struct seat *seat = booking->seat;
    const struct seats *seats = seat->workload->state;
    const struct conditional_step put = {
        .kind = STEP_PUT, .key = slice_of_text(booking->key), .value = value};
    if (seat->ticket[0] != '\0')
        return pair_request(seat, put, room);
    conditional_begin(room, (struct operation_id){0});
    if (seat->rival_name[0] == '\0')
        return (struct request){.kind = REQUEST_PUT,
                                .keyspace = seats->keyspace,
                                .key = put.key,
                                .value = value,
                                .item.condition = CONDITION_ABSENT};
    struct slice other = slice_of_text(booking->key == seat->name ? seat->rival_name : seat->name);
    conditional_append(room, &(struct conditional_step){.kind = STEP_IF_ABSENT, .key = other});
    conditional_append(room, &put);
    return conditional_request(seats->keyspace, buf_slice(room));
}

static void book_seat(struct workload *workload, unsigned number)
{
    struct seats *seats = workload->state;
    struct seat *seat = &seats->all[number];
    struct booking *booking = &seats->bookings[seats->booking_count++];
    struct buf value;
    struct buf steps;
    *booking = (struct booking){.seat = seat, .key = seat->name, .tag = seats->booking_count};
    if (seat->booking_count++ > 0 && seat->rival_name[0] != '\0')
        booking->key = seat->rival_name;
    buf_init(&value, TAG_BYTES_MAX);
    ledger_append_tag(&value, booking->tag);
    const struct request request = booking_request(booking, buf_slice(&value), &steps);
    workload->pending++;
    cluster_sim_request(workload_any_node(workload), &request, on_booked, booking);
    buf_release(&steps);
    buf_release(&value);
}

static void seats_act(struct workload *workload)
{
    struct seats *seats = workload->state;
    if (seats->keyspace == 0 || workload_draw(workload, 4) != 0)
        return;
    unsigned number = seats->count++;
    seats->all[number].workload = workload;
    snprintf(seats->all[number].name, sizeof seats->all[number].name, "seat%u", number);
    if (number % 2 == 1)
        snprintf(seats->all[number].ticket, sizeof seats->all[number].ticket, "ticket%u", number);
    if (number % 4 == 2)
        snprintf(seats->all[number].rival_name, sizeof seats->all[number].rival_name, "rival%u",
                 number);
    for (unsigned i = 0; i < RIVALS; i++) {
        workload_after(workload, workload_draw(workload, RACE_US), book_seat, number);
        workload_after(workload, workload_draw(workload, READ_US), read_seat, number);
    }
}

// --- the final checks

static struct replica *replica_of(const struct workload *workload, const struct sim_node *node)
{
    const struct gossip *gossip = node->host != NULL ? host_gossip(node->host) : NULL;
    if (gossip == NULL)
        return NULL;
    for (struct list *link = gossip->replicas.next; link != &gossip->replicas; link = link->next)
        if (LIST_ITEM(link, struct replica, link)->keyspace ==
            ((struct seats *)workload->state)->keyspace)
            return LIST_ITEM(link, struct replica, link);
    return NULL;
}

static bool has_departed(const struct seats *seats, uint64_t store_id)
{
    for (unsigned i = 0; i < seats->departed_count; i++)
        if (seats->departed[i] == store_id)
            return true;
    return false;
}

// A member that knows of its rollback must not act on an older state than it once had (rule R50).
static void check_vote(struct synced_vote *last, const struct sim_node *node,
                       const struct replica *replica)
{
    const struct gossip *gossip = host_gossip(node->host);
    const struct decision_acceptor *acceptor = &replica->decisions->acceptor;
    uint64_t log_epoch = replica->decisions->log_epoch;
    if (acceptor->token == 0 || acceptor->token > gossip->overlay.durable)
        return;
    bool abstains = decision_acceptor_has_forgotten(gossip, replica);
    int order = stamp_compare(acceptor->accepted, last->accepted);
    bool lacks_entry = order < 0 || (order == 0 && acceptor->entry.index < last->index);
    if (last->store_id == node->store_id && last->log_epoch == log_epoch &&
        (stamp_compare(acceptor->promised, last->promised) < 0 || (lacks_entry && !abstains))) {
        if (host_status(node->host).is_old_copy)
            cluster_sim_violation(node->cluster, "node %u votes after a rollback", node->index + 1);
    } else if (!abstains) {
        *last = (struct synced_vote){node->store_id, log_epoch, acceptor->promised,
                                     acceptor->accepted, acceptor->entry.index};
    }
}

static void watch_log(struct workload *workload, const struct sim_node *node)
{
    struct seats *seats = workload->state;
    const struct gossip *gossip = host_gossip(node->host);
    const struct replica *replica = replica_of(workload, node);
    if (replica == NULL || replica->decisions == NULL)
        return;
    check_vote(&seats->votes[node->index], node, replica);
    const struct decision_entry *entry = &replica->decisions->acceptor.entry;
    if (entry->index > seats->newest.index)
        seats->newest = (struct proposed_entry){.index = entry->index,
                                                .old_voters = entry->old_voters,
                                                .new_voters = entry->new_voters};
    if (host_failure(node->host) == ERR_REMOVED && gossip->now_us < gossip->handover_until_us &&
        !has_departed(seats, node->store_id) && seats->departed_count < DEPARTED_MAX)
        seats->departed[seats->departed_count++] = node->store_id;
}

// A voter is lost if its disk was destroyed, if it has waited in vain after its removal, or if it
// has not regained its vote after a rollback.
static bool is_lost(const struct workload *workload, uint64_t store_id)
{
    const struct sim_node *node = cluster_sim_node_of_store(workload->cluster, store_id);
    if (node == NULL)
        return !has_departed(workload->state, store_id);
    const struct replica *replica = replica_of(workload, node);
    return replica != NULL && decision_acceptor_has_forgotten(host_gossip(node->host), replica);
}

static bool has_lost_majority(const struct workload *workload, const struct store_set *voters)
{
    unsigned lost = 0;
    for (unsigned i = 0; i < voters->count; i++)
        lost += is_lost(workload, voters->ids[i]);
    return lost > 0 && 2 * lost >= voters->count;
}

// Returns whether the primary rightly reports that the log needs an operator (rule R32). The
// primary may know only an older entry.
static bool awaits_resume(const struct workload *workload)
{
    const struct seats *seats = workload->state;
    for (unsigned i = 0; i < workload->cluster->node_count; i++) {
        const struct replica *replica = replica_of(workload, &workload->cluster->nodes[i]);
        if (replica != NULL && decisions_are_stalled(replica))
            return upkeep_has_loss(replica) ||
                   has_lost_majority(workload, &seats->newest.old_voters) ||
                   has_lost_majority(workload, &seats->newest.new_voters) ||
                   has_lost_majority(workload, &replica->decisions->proposer.entry.old_voters) ||
                   has_lost_majority(workload, &replica->decisions->proposer.entry.new_voters);
    }
    return false;
}

// Returns whether the node has the booking's outcome, which must agree with the stable reads.
static bool check_outcome(const struct booking *booking, const struct sim_node *node)
{
    struct seat *seat = booking->seat;
    struct replica *replica = replica_of(seat->workload, node);
    const struct write_id id = {slice_of_text(booking->key), booking->version};
    struct write_status status;
    if (replica == NULL)
        return false;
    enum err error = write_status_find(&replica->space, id, &status);
    if (error == ERR_UNAVAILABLE)
        return awaits_resume(seat->workload);
    if (error != ERR_OK)
        return seat->winner != booking->tag &&
               ledger_excuses_tag(&node->cluster->ledger, booking->tag);
    if (status.result.outcome == OUTCOME_FINAL)
        note_winner(seat, booking->tag);
    if (outcome_is_rejection(status.result.outcome) && seat->winner == booking->tag)
        cluster_sim_violation(node->cluster, "the final booking %u is rejected", booking->tag);
    if (status.result.outcome == OUTCOME_TENTATIVE)
        return awaits_resume(seat->workload);
    // An acknowledged booking may have lost to one whose reply was lost.
    if (seat->winner == 0)
        read_seat(seat->workload, (unsigned)(seat - ((struct seats *)seat->workload->state)->all));
    return seat->winner != 0;
}

// Returns the tag of an acknowledged booking whose outcome some node lacks, or 0.
static unsigned find_undecided(struct workload *workload)
{
    const struct seats *seats = workload->state;
    for (const struct booking *booking = seats->bookings;
         booking < seats->bookings + seats->booking_count; booking++)
        for (unsigned i = 0; i < workload->cluster->node_count; i++)
            if (!stamp_is_zero(booking->version) &&
                !check_outcome(booking, &workload->cluster->nodes[i]))
                return booking->tag;
    return 0;
}

// Acts as an operator who follows the primary's report.
static void resume(struct workload *workload)
{
    struct cluster_sim *cluster = workload->cluster;
    const struct optimistic_keyspace *keyspace =
        &cluster->newest.optimistic[cluster->newest.optimistic_count - 1];
    struct change change = {
        .kind = CHANGE_RESUME, .keyspace = keyspace->id, .epoch = keyspace->log_epoch};
    snprintf(change.name, sizeof change.name, "%s", keyspace->name);
    cluster_sim_request(workload_any_node(workload),
                        &(struct request){.kind = REQUEST_CHANGE, .change = &change}, on_changed,
                        cluster);
}

// Returns what find_undecided still finds after a long wait.
static unsigned await_outcomes(struct workload *workload)
{
    unsigned undecided = 0;
    for (unsigned polls = 0; polls < SEATS_POLLS_MAX && workload->cluster->violation == NULL &&
                             (undecided = find_undecided(workload)) != 0;
         polls++)
        workload_wait(workload, SEATS_POLL_US);
    return undecided;
}

static void seats_check(struct workload *workload)
{
    struct cluster_sim *cluster = workload->cluster;
    const struct seats *seats = workload->state;
    ledger_search_tags(cluster, 0);
    unsigned undecided = await_outcomes(workload);
    // The answers must be right during a stall, and complete after it.
    if (undecided == 0 && awaits_resume(workload)) {
        for (unsigned polls = 0; polls < SEATS_POLLS_MAX && awaits_resume(workload); polls++) {
            resume(workload);
            workload_wait(workload, SEATS_POLL_US);
        }
        undecided = await_outcomes(workload);
    }
    if (undecided != 0)
        cluster_sim_violation(cluster, "booking %u was acknowledged, but is lost or undecided",
                              undecided);
    change_keyspaces(workload,
                     &(struct change){.kind = CHANGE_KEYSPACE_DELETE, .keyspace = seats->keyspace},
                     cluster->newest.optimistic_count - 1u);
}

const struct workload_kind seat_workload = {.choice = CHOICE_FIRST_WINS,
                                            .state_bytes = sizeof(struct seats),
                                            .prepare = seats_prepare,
                                            .act = seats_act,
                                            .check = seats_check,
                                            .on_step = watch_log};
