#include "core/strong/execution/waiting.h"

#include "base/check.h"
#include "base/hash.h"

#include <endian.h>
#include <stdlib.h>

void waiting_init(struct waiting *waiting)
{
    *waiting = (struct waiting){.deadline_us = UINT64_MAX};
    list_init(&waiting->parked);
    list_init(&waiting->fetching);
    list_init(&waiting->blocked);
    list_init(&waiting->starved);
    list_init(&waiting->ready);
    list_init(&waiting->suspended);
    table_init(&waiting->by_handle);
    table_init(&waiting->queues);
}

void waiting_release(struct waiting *waiting)
{
    struct list *link;
    list_move_all(&waiting->parked, &waiting->fetching);
    list_move_all(&waiting->parked, &waiting->blocked);
    list_move_all(&waiting->parked, &waiting->starved);
    while ((link = list_take_first(&waiting->parked)) != NULL)
        waiting_remove(waiting, LIST_ITEM(link, struct queued_request, link));
    table_release(&waiting->by_handle);
    table_release(&waiting->queues);
}

struct queued_request *waiting_add(struct waiting *waiting, uint64_t handle,
                                   const struct request *request, uint64_t now_us,
                                   uint64_t deadline_us)
{
    size_t size = sizeof(struct queued_request) + request_copy_bytes(request);
    struct queued_request *waiter = memory_new(size);
    *waiter = (struct queued_request){
        .handle = handle, .deadline_us = deadline_us, .since_us = now_us, .size = size};
    waiter->request = request_copy(request, waiter->bytes);
    list_append(&waiting->parked, &waiter->link);
    table_add(&waiting->by_handle, &waiter->node, table_hash_number(handle));
    waiting->bytes += size;
    return waiter;
}

static void free_queue_if_unused(struct waiting *waiting, struct wait_queue *queue)
{
    // A queue that is being served can lose its last waiter. waiting_close_queue then frees it.
    if (queue->is_in_use || queue->places.count > 0)
        return;
    table_remove(&waiting->queues, &queue->node);
    list_remove(&queue->ready_link);
    list_remove(&queue->suspended_link);
    free(queue);
}

static void unblock(struct waiting *waiting, struct queued_request *waiter)
{
    for (size_t i = 0; i < waiter->place_count; i++) {
        ordered_remove(&waiter->places[i].queue->places, &waiter->places[i].node);
        free_queue_if_unused(waiting, waiter->places[i].queue);
    }
    free(waiter->places);
    waiter->places = NULL;
    waiter->place_count = 0;
    waiter->pending_fetches = 0;
    list_remove(&waiter->link);
}

void waiting_remove(struct waiting *waiting, struct queued_request *waiter)
{
    unblock(waiting, waiter);
    table_remove(&waiting->by_handle, &waiter->node);
    waiting->bytes -= waiter->size;
    free(waiter);
}

// A request runs only after its fetches have ended, and a blocked one never blocks again, because
// it would lose its place in the queues.
static void move(struct waiting *waiting, struct queued_request *waiter, enum waiter_state to)
{
    enum { POSTPONED = 1 << WAITER_PARKED | 1 << WAITER_FETCHING | 1 << WAITER_STARVED };
    static const unsigned legal[] = {
        [WAITER_PARKED] = POSTPONED | 1 << WAITER_BLOCKED,
        [WAITER_FETCHING] = 1 << WAITER_PARKED,
        [WAITER_BLOCKED] = POSTPONED,
        [WAITER_STARVED] = POSTPONED | 1 << WAITER_BLOCKED,
    };
    struct list *lists[] = {&waiting->parked, &waiting->fetching, &waiting->blocked,
                            &waiting->starved};
    CHECK((legal[waiter->state] >> to & 1) != 0);
    CHECK((waiter->state == WAITER_BLOCKED) == (waiter->place_count > 0));
    unblock(waiting, waiter);
    waiter->state = to;
    list_append(lists[to], &waiter->link);
}

void waiting_park(struct waiting *waiting, struct queued_request *waiter)
{
    move(waiting, waiter, WAITER_PARKED);
}

// The queue is sorted by arrival, so a request that was parked in between regains its place.
void waiting_starve(struct waiting *waiting, struct queued_request *waiter)
{
    struct list *successor = &waiting->starved;
    move(waiting, waiter, WAITER_STARVED);
    waiter->has_starved = true;
    list_remove(&waiter->link);
    while (successor->previous != &waiting->starved &&
           LIST_ITEM(successor->previous, struct queued_request, link)->since_us > waiter->since_us)
        successor = successor->previous;
    list_append(successor, &waiter->link);
}

struct queued_request *waiting_first_starved(const struct waiting *waiting)
{
    return list_empty(&waiting->starved)
               ? NULL
               : LIST_ITEM(waiting->starved.next, struct queued_request, link);
}

void waiting_fetch(struct waiting *waiting, struct queued_request *waiter, unsigned count,
                   uint64_t now_us)
{
    CHECK(count > 0); // only the end of a fetch continues the request
    move(waiting, waiter, WAITER_FETCHING);
    waiter->pending_fetches = count;
    fetch_retry_add_miss(&waiter->retry, false); // the request starts over each time
    waiter->fetching_us = now_us;
}

struct queued_request *waiting_first_fetching(const struct waiting *waiting)
{
    return list_empty(&waiting->fetching)
               ? NULL
               : LIST_ITEM(waiting->fetching.next, struct queued_request, link);
}

static bool has_name(const struct table_node *node, const void *name)
{
    const struct wait_queue *queue = LIST_ITEM((uintptr_t)node, const struct wait_queue, node);
    return slice_equal(store_key_slice(&queue->name), *(const struct slice *)name);
}

static struct wait_queue *find_queue(const struct waiting *waiting, struct slice name)
{
    struct table_node *node = table_find(&waiting->queues, hash64(name, 0), has_name, &name);
    return node != NULL ? LIST_ITEM(node, struct wait_queue, node) : NULL;
}

static void enqueue(struct waiting *waiting, struct queued_request *waiter, struct slice name)
{
    struct wait_queue *queue = find_queue(waiting, name);
    if (queue == NULL) {
        queue = memory_zeroed(1, sizeof *queue);
        store_key_copy(&queue->name, name);
        list_init(&queue->ready_link);
        list_init(&queue->suspended_link);
        ordered_init(&queue->places);
        table_add(&waiting->queues, &queue->node, hash64(name, 0));
    }
    struct wait_place *place = &waiter->places[waiter->place_count];
    struct slice order = slice_of(place->order, sizeof place->order);
    *place = (struct wait_place){.waiter = waiter, .queue = queue};
    // The time is the client's, so a command that is sent again keeps its place. Big-endian numbers
    // sort as bytes.
    const uint64_t numbers[] = {htobe64(waiter->request.run.wait_since_ms),
                                htobe64(waiting->block_count)};
    memcpy(place->order, numbers, sizeof place->order);
    // A command may name a key twice.
    if (ordered_find(&queue->places, order) != NULL)
        return;
    const struct wait_place *first = wait_queue_first(queue);
    queue->has_mixed_groups |= first != NULL && first->waiter->group != waiter->group;
    ordered_add(&queue->places, &place->node, order);
    waiter->place_count++;
}

void waiting_block(struct waiting *waiting, struct queued_request *waiter, struct slice names)
{
    size_t count = 0;
    for (struct cursor in = cursor_of(names); cursor_left(&in) > 0; count++)
        (void)cursor_counted(&in);
    move(waiting, waiter, WAITER_BLOCKED);
    waiter->has_blocked = true;
    waiting->block_count++;
    waiter->places = memory_zeroed(count, sizeof *waiter->places);
    for (struct cursor in = cursor_of(names); cursor_left(&in) > 0;)
        enqueue(waiting, waiter, cursor_counted(&in));
    if (waiter->deadline_us < waiting->deadline_us)
        waiting->deadline_us = waiter->deadline_us;
}

static bool has_handle(const struct table_node *node, const void *handle)
{
    return LIST_ITEM((uintptr_t)node, const struct queued_request, node)->handle ==
           *(const uint64_t *)handle;
}

struct queued_request *waiting_find(const struct waiting *waiting, uint64_t handle)
{
    struct table_node *node =
        table_find(&waiting->by_handle, table_hash_number(handle), has_handle, &handle);
    return node != NULL ? LIST_ITEM(node, struct queued_request, node) : NULL;
}

static void make_ready(struct waiting *waiting, struct wait_queue *queue, unsigned missed_offers)
{
    queue->missed_offers = missed_offers;
    list_remove(&queue->suspended_link);
    if (list_empty(&queue->ready_link))
        list_append(&waiting->ready, &queue->ready_link);
}

bool waiting_awaits_key(const struct waiting *waiting, struct slice name)
{
    return find_queue(waiting, name) != NULL;
}

void waiting_on_write(struct waiting *waiting, struct slice name)
{
    struct wait_queue *queue = waiting->queues.count > 0 ? find_queue(waiting, name) : NULL;
    if (queue != NULL)
        make_ready(waiting, queue, 0);
}

void waiting_wake_all(struct waiting *waiting)
{
    for (struct table_node *node = table_first(&waiting->queues); node != NULL;
         node = table_next(&waiting->queues, node))
        make_ready(waiting, LIST_ITEM(node, struct wait_queue, node), 0);
}

struct wait_queue *waiting_open_queue(struct waiting *waiting)
{
    struct list *link = list_take_first(&waiting->ready);
    if (link == NULL)
        return NULL;
    struct wait_queue *queue = LIST_ITEM(link, struct wait_queue, ready_link);
    queue->is_in_use = true;
    return queue;
}

void waiting_close_queue(struct waiting *waiting, struct wait_queue *queue)
{
    queue->is_in_use = false;
    free_queue_if_unused(waiting, queue);
}

static struct wait_place *place_of(struct ordered_node *node)
{
    return node != NULL ? LIST_ITEM(node, struct wait_place, node) : NULL;
}

struct wait_place *wait_queue_first(const struct wait_queue *queue)
{
    return place_of(ordered_seek(&queue->places, slice_of(NULL, 0)));
}

struct wait_place *wait_place_next(const struct wait_place *place)
{
    return place_of(ordered_next(&place->node));
}

void waiting_suspend_queue(struct waiting *waiting, struct wait_queue *queue,
                           const struct write_identity *offered, uint64_t resume_us)
{
    CHECK(queue->is_in_use);
    queue->offered = *offered;
    queue->resume_us = resume_us;
    list_remove(&queue->suspended_link);
    list_append(&waiting->suspended, &queue->suspended_link);
}

void waiting_on_confirmed(struct waiting *waiting, const struct write_identity *identity)
{
    for (struct list *link = waiting->suspended.next; link != &waiting->suspended;
         link = link->next) {
        struct wait_queue *queue = LIST_ITEM(link, struct wait_queue, suspended_link);
        if (queue->offered.number == identity->number &&
            queue->offered.gateway.store_id == identity->gateway.store_id) {
            make_ready(waiting, queue, 0);
            return;
        }
    }
}

static struct kept_turn *turn_of(struct waiting *waiting, const struct write_identity *identity)
{
    return &waiting->turns[(identity->gateway.store_id + identity->number) % KEPT_TURNS];
}

void waiting_keep_turn(struct waiting *waiting, const struct queued_request *waiter)
{
    const struct write_identity *identity = &waiter->request.identity;
    *turn_of(waiting, identity) =
        (struct kept_turn){identity->gateway.store_id, identity->number, waiter->need};
}

bool waiting_take_turn(struct waiting *waiting, const struct write_identity *identity,
                       struct memory_need *out)
{
    struct kept_turn *turn = turn_of(waiting, identity);
    if (turn->store_id == 0 || turn->store_id != identity->gateway.store_id ||
        turn->number != identity->number)
        return false;
    *out = turn->need;
    *turn = (struct kept_turn){0};
    return true;
}

uint64_t waiting_resume_queues(struct waiting *waiting, uint64_t now_us)
{
    // All suspensions have the same length, so the list is ordered by `resume_us`.
    while (!list_empty(&waiting->suspended)) {
        struct wait_queue *queue =
            LIST_ITEM(waiting->suspended.next, struct wait_queue, suspended_link);
        if (now_us < queue->resume_us)
            return queue->resume_us;
        make_ready(waiting, queue, queue->missed_offers + 1);
    }
    return UINT64_MAX;
}
