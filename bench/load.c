#include "load.h"

#include "base/ascending.h"
#include "base/check.h"
#include "measure.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define ANSWER_TIMEOUT_NS UINT64_C(60000000000)

// One run of operations.
struct run {
    uint64_t operations; // those of the plan, or fewer once its duration has passed
    struct load *load;
    const struct load_plan *plan;
    struct buf request;
    uint64_t begun_ns;
    uint64_t begun;
    uint64_t ended;
    uint64_t *latencies_ns;
};

// --- connections

static int connect_to(uint16_t port)
{
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    int on = 1;
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(port),
                                  .sin_addr = {.s_addr = htonl(INADDR_LOOPBACK)}};
    if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 &&
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0)
        return fd;
    int why = errno;
    close(fd);
    errno = why;
    return -1;
}

enum err load_open(struct load *load, const struct load_config *config, struct errmsg *detail)
{
    CHECK(config->connection_count <= LOAD_CONNECTIONS_MAX && config->port_count > 0);
    CHECK(config->depth <= LOAD_DEPTH_MAX);
    load->config = *config;
    if (load->config.depth == 0)
        load->config.depth = 1;
    if (load->config.answers == 0)
        load->config.answers = 1;
    if (load->config.read == NULL)
        load->config.read = answer_read_http;
    load->connection_count = 0;
    load->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    CHECK(load->epoll_fd >= 0);
    for (size_t i = 0; i < config->connection_count; i++) {
        uint16_t port = config->ports[i % config->port_count];
        struct load_connection *connection = &load->connections[i];
        struct epoll_event interest = {.events = EPOLLIN, .data = {.ptr = connection}};
        connection->in_flight = connection->answered = 0;
        connection->first = connection->answer_bytes = 0;
        connection->fd = connect_to(port);
        if (connection->fd < 0) {
            enum err error = errmsg_set(detail, ERR_NETWORK, "cannot connect to port %u: %s", port,
                                        strerror(errno));
            load_close(load);
            return error;
        }
        load->connection_count++;
        CHECK(epoll_ctl(load->epoll_fd, EPOLL_CTL_ADD, connection->fd, &interest) == 0);
    }
    return ERR_OK;
}

void load_close(struct load *load)
{
    for (size_t i = 0; i < load->connection_count; i++)
        close(load->connections[i].fd);
    close(load->epoll_fd);
    load->connection_count = 0;
}

// --- operations and their answers

// Blocks until the whole request is written to the socket.
static enum err send_request(const struct load_connection *connection, struct slice request,
                             struct errmsg *detail)
{
    for (size_t sent = 0; sent < request.length;) {
        ssize_t gone =
            send(connection->fd, request.bytes + sent, request.length - sent, MSG_NOSIGNAL);
        if (gone < 0)
            return errmsg_set(detail, ERR_NETWORK, "cannot send a request: %s", strerror(errno));
        sent += (size_t)gone;
    }
    return ERR_OK;
}

// Returns ERR_RETRY if no data is available.
static enum err receive(struct load_connection *connection, struct errmsg *detail)
{
    size_t room = sizeof connection->answer - connection->answer_bytes;
    if (room == 0)
        return errmsg_set(detail, ERR_TOO_LARGE, "a reply is too large");
    ssize_t length =
        recv(connection->fd, connection->answer + connection->answer_bytes, room, MSG_DONTWAIT);
    if (length < 0 && errno == EAGAIN)
        return ERR_RETRY;
    if (length <= 0)
        return errmsg_set(detail, ERR_NETWORK, "a connection was lost: %s",
                          length == 0 ? "closed by the server" : strerror(errno));
    connection->answer_bytes += (size_t)length;
    return ERR_OK;
}

// Parses the reply at offset `taken`. Returns ERR_RETRY if it is incomplete.
static enum err read_answer(const struct load *load, const struct load_connection *connection,
                            size_t taken, struct answer *out, struct errmsg *detail)
{
    struct slice bytes = slice_of(connection->answer + taken, connection->answer_bytes - taken);
    enum err error = bytes.length > 0 ? load->config.read(bytes, out) : ERR_RETRY;
    if (error == ERR_RETRY)
        return ERR_RETRY;
    if (error != ERR_OK)
        return errmsg_set(detail, error, "cannot parse a reply");
    if (out->refuses)
        return errmsg_set(detail, ERR_UNAVAILABLE, "a request was refused: %.*s",
                          (int)(out->body.length < 200 ? out->body.length : 200),
                          (const char *)out->body.bytes);
    return ERR_OK;
}

static enum err await(struct load *load, struct epoll_event *events, uint64_t timeout_ns,
                      int *count, struct errmsg *detail)
{
    struct timespec timeout = {.tv_sec = (time_t)(timeout_ns / 1000000000),
                               .tv_nsec = (long)(timeout_ns % 1000000000)};
    *count = epoll_pwait2(load->epoll_fd, events, LOAD_CONNECTIONS_MAX, &timeout, NULL);
    if (*count == 0 && timeout_ns == ANSWER_TIMEOUT_NS)
        return errmsg_set(detail, ERR_TIMEOUT, "no reply within 60 s");
    return *count >= 0 ? ERR_OK : errmsg_set(detail, ERR_IO, "stopped: %s", strerror(errno));
}

enum err load_ask(struct load *load, size_t at, struct slice request, struct slice *body,
                  struct errmsg *detail)
{
    struct load_connection *connection = &load->connections[at];
    struct epoll_event events[LOAD_CONNECTIONS_MAX];
    struct answer answer = {0};
    int count;
    connection->answer_bytes = 0;
    enum err error = send_request(connection, request, detail);
    if (error != ERR_OK)
        return error;
    do {
        error = await(load, events, ANSWER_TIMEOUT_NS, &count, detail);
        if (error == ERR_OK)
            error = receive(connection, detail);
        if (error == ERR_OK)
            error = read_answer(load, connection, 0, &answer, detail);
    } while (error == ERR_RETRY);
    connection->answer_bytes = 0;
    *body = answer.body;
    return error;
}

// --- many operations

// Returns the scheduled start of operation `number`, or 0 for immediately.
static uint64_t due_ns(const struct run *run, uint64_t number)
{
    double per_second = run->plan->per_second;
    return per_second > 0 ? run->begun_ns + (uint64_t)((double)number * 1e9 / per_second) : 0;
}

// Starts as many of the due operations as this connection has room for.
static enum err begin_operations(struct run *run, struct load_connection *connection,
                                 struct errmsg *detail)
{
    uint64_t now = now_ns();
    if (run->plan->duration_ns != 0 && now >= run->begun_ns + run->plan->duration_ns)
        run->operations = run->begun;
    buf_clear(&run->request);
    while (run->begun < run->operations && due_ns(run, run->begun) <= now &&
           connection->in_flight < run->load->config.depth) {
        uint64_t due = due_ns(run, run->begun++);
        uint64_t place = connection->first + connection->in_flight++;
        connection->begun_ns[place % LOAD_DEPTH_MAX] = due > 0 ? due : now;
        run->plan->next(run->plan->context, &run->request);
        CHECK(!run->request.overflown);
    }
    return run->request.length > 0 ? send_request(connection, buf_slice(&run->request), detail)
                                   : ERR_OK;
}

static enum err take_answers(struct run *run, struct load_connection *connection,
                             struct errmsg *detail)
{
    struct answer answer;
    size_t taken = 0;
    enum err error = receive(connection, detail);
    uint64_t now = now_ns();
    while (error == ERR_OK &&
           (error = read_answer(run->load, connection, taken, &answer, detail)) == ERR_OK) {
        CHECK(connection->in_flight > 0);
        taken += answer.bytes;
        if (++connection->answered < run->load->config.answers)
            continue;
        connection->answered = 0;
        connection->in_flight--;
        run->latencies_ns[run->ended++] =
            now - connection->begun_ns[connection->first++ % LOAD_DEPTH_MAX];
    }
    connection->answer_bytes -= taken;
    memmove(connection->answer, connection->answer + taken, connection->answer_bytes);
    return error == ERR_RETRY ? ERR_OK : error;
}

static enum err begin_all(struct run *run, struct errmsg *detail)
{
    enum err error = ERR_OK;
    for (size_t i = 0; i < run->load->connection_count && error == ERR_OK; i++)
        error = begin_operations(run, &run->load->connections[i], detail);
    return error;
}

// Returns how long to wait for replies. If a connection is free, the wait ends when the next
// operation is due.
static uint64_t timeout_ns(const struct run *run)
{
    const struct load *load = run->load;
    uint64_t room = load->connection_count * load->config.depth;
    uint64_t now = now_ns();
    uint64_t due = due_ns(run, run->begun);
    if (run->begun == run->operations || run->begun - run->ended == room)
        return ANSWER_TIMEOUT_NS;
    return due > now ? due - now : 0;
}

static enum err make_operations(struct run *run, struct errmsg *detail)
{
    struct epoll_event events[LOAD_CONNECTIONS_MAX];
    bool is_paced = run->plan->per_second > 0;
    enum err error = begin_all(run, detail);
    while (error == ERR_OK && run->ended < run->operations) {
        int count = 0;
        error = await(run->load, events, timeout_ns(run), &count, detail);
        for (int i = 0; i < count && error == ERR_OK; i++) {
            error = take_answers(run, events[i].data.ptr, detail);
            if (error == ERR_OK && !is_paced)
                error = begin_operations(run, events[i].data.ptr, detail);
        }
        if (error == ERR_OK && is_paced)
            error = begin_all(run, detail);
    }
    return error;
}

enum err load_run(struct load *load, const struct load_plan *plan, struct load_result *result,
                  struct errmsg *detail)
{
    CHECK(plan->operations > 0);
    struct run run = {
        .operations = plan->operations, .load = load, .plan = plan, .begun_ns = now_ns()};
    run.latencies_ns = memory_zeroed(plan->operations, sizeof *run.latencies_ns);
    buf_init(&run.request, load->config.depth * (size_t)LOAD_REQUEST_BYTES_MAX);
    enum err error = make_operations(&run, detail);
    result->wall_ns = now_ns() - run.begun_ns;
    if (error == ERR_OK) {
        uint64_t operations = result->operations = run.operations;
        qsort(run.latencies_ns, operations, sizeof *run.latencies_ns, ascending_compare);
        result->p50_ns = run.latencies_ns[operations / 2];
        result->p99_ns = run.latencies_ns[operations * 99 / 100];
        result->p999_ns = run.latencies_ns[operations * 999 / 1000];
        result->longest_ns = run.latencies_ns[operations - 1];
    }
    buf_release(&run.request);
    free(run.latencies_ns);
    return error;
}
