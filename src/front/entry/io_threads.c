#include "front/entry/io_threads.h"

#include "base/check.h"
#include "base/thread.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { EVENTS_MAX = 256 };

// A queue between threads. Its eventfd is polled edge-triggered, so it never has to be read.
struct mailbox {
    pthread_mutex_t lock;
    struct list entries;
    int eventfd;
};

struct io_thread {
    struct io_threads *all;
    pthread_t id;
    struct mailbox requests;
    struct io_group group;
};

struct io_threads {
    struct mailbox reports;
    struct list collected; // reports that did not fit into the last poll
    atomic_bool is_stopping;
    unsigned next;  // the thread that gets the next socket
    unsigned count; // of running threads
    struct io_thread threads[];
};

// --- mailboxes

// Returns false, with errno, on failure. The mailbox must be closed in either case.
static bool mailbox_open(struct mailbox *mailbox, int epoll, void *source)
{
    struct epoll_event event = {.events = EPOLLIN | EPOLLET, .data.ptr = source};
    CHECK(pthread_mutex_init(&mailbox->lock, NULL) == 0);
    list_init(&mailbox->entries);
    mailbox->eventfd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    return mailbox->eventfd >= 0 && epoll_ctl(epoll, EPOLL_CTL_ADD, mailbox->eventfd, &event) == 0;
}

static void mailbox_close(struct mailbox *mailbox)
{
    CHECK(list_empty(&mailbox->entries));
    CHECK(pthread_mutex_destroy(&mailbox->lock) == 0);
    if (mailbox->eventfd >= 0)
        close(mailbox->eventfd);
}

static void mailbox_wake(const struct mailbox *mailbox)
{
    CHECK(eventfd_write(mailbox->eventfd, 1) == 0);
}

static void mailbox_publish(struct mailbox *mailbox, struct list *entries)
{
    if (list_empty(entries))
        return;
    CHECK(pthread_mutex_lock(&mailbox->lock) == 0);
    bool was_empty = list_empty(&mailbox->entries);
    list_move_all(&mailbox->entries, entries);
    CHECK(pthread_mutex_unlock(&mailbox->lock) == 0);
    if (was_empty)
        mailbox_wake(mailbox);
}

static void mailbox_collect(struct mailbox *mailbox, struct list *out)
{
    CHECK(pthread_mutex_lock(&mailbox->lock) == 0);
    list_move_all(out, &mailbox->entries);
    CHECK(pthread_mutex_unlock(&mailbox->lock) == 0);
}

// --- one thread

static void serve_events(struct io_thread *thread)
{
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(thread->group.epoll, events, EVENTS_MAX, -1);
    for (int i = 0; i < count; i++)
        if (events[i].data.ptr != thread)
            io_socket_on_events(events[i].data.ptr, events[i].events);
    mailbox_publish(&thread->all->reports, &thread->group.reports);
}

static void serve_requests(struct io_thread *thread)
{
    struct list requests;
    list_init(&requests);
    mailbox_collect(&thread->requests, &requests);
    for (struct list *request; (request = list_take_first(&requests)) != NULL;)
        io_socket_on_request(request);
    mailbox_publish(&thread->all->reports, &thread->group.reports);
}

static void *run_thread(void *context)
{
    struct io_thread *thread = context;
    (void)pthread_setname_np(pthread_self(), "brusio-io");
    for (bool is_stopping = false; !is_stopping;) {
        serve_events(thread);
        is_stopping = atomic_load(&thread->all->is_stopping);
        serve_requests(thread);
    }
    return NULL;
}

static void release_thread(struct io_thread *thread)
{
    mailbox_close(&thread->requests);
    close(thread->group.epoll);
}

// Returns 0 or an error number.
static int add_thread(struct io_threads *threads)
{
    struct io_thread *thread = &threads->threads[threads->count];
    thread->all = threads;
    list_init(&thread->group.requests);
    list_init(&thread->group.reports);
    thread->group.epoll = epoll_create1(EPOLL_CLOEXEC);
    if (thread->group.epoll < 0)
        return errno;
    int failure = mailbox_open(&thread->requests, thread->group.epoll, thread)
                      ? thread_start(run_thread, thread, &thread->id)
                      : errno;
    if (failure == 0)
        threads->count++;
    else
        release_thread(thread);
    return failure;
}

// --- the event loop's side

enum err io_threads_start(unsigned count, int epoll, struct io_threads **out, struct errmsg *detail)
{
    CHECK(count >= 1 && count <= IO_THREADS_MAX);
    struct io_threads *threads =
        memory_zeroed(1, sizeof *threads + count * sizeof threads->threads[0]);
    list_init(&threads->collected);
    int failure = mailbox_open(&threads->reports, epoll, threads) ? 0 : errno;
    while (failure == 0 && threads->count < count)
        failure = add_thread(threads);
    if (failure != 0) {
        io_threads_stop(threads);
        return errmsg_set(detail, ERR_IO, "cannot start %u I/O threads: %s; lower --io-threads",
                          count, strerror(failure));
    }
    *out = threads;
    return ERR_OK;
}

void io_threads_stop(struct io_threads *threads)
{
    struct socket_event event;
    if (threads == NULL)
        return;
    io_threads_flush(threads);
    atomic_store(&threads->is_stopping, true);
    for (unsigned i = 0; i < threads->count; i++) {
        mailbox_wake(&threads->threads[i].requests);
        CHECK(pthread_join(threads->threads[i].id, NULL) == 0);
        release_thread(&threads->threads[i]);
    }
    CHECK(io_threads_poll(threads, 1, &event) == 0); // frees the closed sockets
    mailbox_close(&threads->reports);
    free(threads);
}

struct io_socket *io_threads_adopt(struct io_threads *threads, struct tcp_stream stream,
                                   void *owner)
{
    threads->next = (threads->next + 1) % threads->count;
    return io_socket_new(&threads->threads[threads->next].group, stream, owner);
}

void io_threads_flush(struct io_threads *threads)
{
    for (unsigned i = 0; i < threads->count; i++)
        mailbox_publish(&threads->threads[i].requests, &threads->threads[i].group.requests);
}

size_t io_threads_poll(struct io_threads *threads, size_t room, struct socket_event *out)
{
    size_t count = 0;
    mailbox_collect(&threads->reports, &threads->collected);
    while (count < room && !list_empty(&threads->collected))
        count += io_socket_on_report(list_take_first(&threads->collected), &out[count]);
    return count;
}

void io_threads_rearm(struct io_threads *threads)
{
    mailbox_collect(&threads->reports, &threads->collected);
    if (!list_empty(&threads->collected))
        mailbox_wake(&threads->reports);
}
