// Measures the cost of random puts as the store grows, on three local nodes and with both
// durability settings. Prints one JSON line per size.
//
//   bench_growth DIRECTORY [RECORDS...]
//
// Each size in RECORDS has its own cluster, which is filled once and reused by later runs with the
// same DIRECTORY. The sizes are measured in alternation, because a machine's speed varies. Each
// measurement starts with full memtables and runs long enough to include their flushes. The store
// files are kept in the page cache, as on a machine with enough memory.
#include "base/check.h"
#include "load.h"
#include "local_cluster.h"
#include "measure.h"
#include "workload.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    CLIENTS = 48,
    TURNS = 5, // odd, so that there is a median
    RUN_OPERATIONS = 100000,
    // One extra operation per this many records, because the memtable grows with the store.
    RECORDS_PER_OPERATION = 48,
    SIZES_MAX = 16,
    PATH_BYTES_MAX = 4096,
};

enum { DURABILITIES = 2 };
static const char *const durabilities[DURABILITIES] = {"interval", "commit"};

// The measurements for one size.
struct figures {
    double rates[TURNS];
    uint64_t cpu_ns;
};

// A file that is locked in memory.
struct held {
    void *at;
    size_t length;
};

struct growth {
    const char *directory;
    uint64_t sizes[SIZES_MAX];
    size_t size_count;
    struct figures figures[SIZES_MAX];
    struct held held[LOCAL_CLUSTER_NODES];
    struct local_cluster cluster;
    struct load load;
    struct workload workload;
};

static enum err write_some(struct growth *growth, uint64_t operations, struct load_result *result,
                           struct errmsg *detail)
{
    struct load_plan plan = {
        .operations = operations, .next = workload_put, .context = &growth->workload};
    return load_run(&growth->load, &plan, result, detail);
}

static uint64_t operations_of(uint64_t records)
{
    return RUN_OPERATIONS + records / RECORDS_PER_OPERATION;
}

// After a restart, WAL replay restores the memtables as the previous round left them.
static enum err measure(struct growth *growth, size_t size, unsigned turn, struct errmsg *detail)
{
    struct figures *figures = &growth->figures[size];
    uint64_t operations = operations_of(growth->sizes[size]);
    uint64_t cpu_begun_ns;
    uint64_t cpu_ended_ns;
    struct load_result result;
    enum err error = write_some(growth, turn == 0 ? TURNS * operations / 2 : RUN_OPERATIONS / 2,
                                &result, detail);
    if (error == ERR_OK)
        error = local_cluster_cpu(&growth->cluster, &cpu_begun_ns, detail);
    if (error == ERR_OK)
        error = write_some(growth, operations, &result, detail);
    if (error == ERR_OK)
        error = local_cluster_cpu(&growth->cluster, &cpu_ended_ns, detail);
    if (error != ERR_OK)
        return error;
    figures->rates[turn] = (double)operations * 1e9 / (double)result.wall_ns;
    figures->cpu_ns += cpu_ended_ns - cpu_begun_ns;
    return ERR_OK;
}

static void print(const char *durability, uint64_t records, struct figures *figures)
{
    uint64_t operations = operations_of(records);
    double rate = median(figures->rates, TURNS);
    printf("{\"bench\":\"growth\",\"durability\":\"%s\",\"records\":%llu,\"nodes\":%d,"
           "\"clients\":%d,\"runs\":%d,\"operations\":%llu,\"per_second\":%.0f,"
           "\"per_second_least\":%.0f,\"per_second_most\":%.0f,\"cpu_us_per_put\":%.1f}\n",
           durability, (unsigned long long)records, LOCAL_CLUSTER_NODES, CLIENTS, TURNS,
           (unsigned long long)operations, rate, figures->rates[0], figures->rates[TURNS - 1],
           (double)figures->cpu_ns / 1e3 / TURNS / (double)operations);
    fflush(stdout);
}

// Keys are put in order, so the last one is there only if all are.
static bool is_filled(struct growth *growth, uint64_t records)
{
    struct buf request;
    buf_init(&request, LOAD_REQUEST_BYTES_MAX);
    workload_read_key(&growth->workload, &request, records - 1);
    struct slice answer;
    struct errmsg none;
    bool filled = load_ask(&growth->load, 0, buf_slice(&request), &answer, &none) == ERR_OK;
    buf_release(&request);
    return filled;
}

static enum err fill(struct growth *growth, uint64_t records, struct errmsg *detail)
{
    struct load_result result;
    workload_init(&growth->workload, 1, records, growth->cluster.token);
    if (is_filled(growth, records))
        return ERR_OK;
    return load_run(&growth->load,
                    &(struct load_plan){
                        .operations = records, .next = workload_fill, .context = &growth->workload},
                    &result, detail);
}

static void let_go(struct growth *growth)
{
    for (int i = 0; i < LOCAL_CLUSTER_NODES; i++)
        if (growth->held[i].length > 0)
            munmap(growth->held[i].at, growth->held[i].length);
    memset(growth->held, 0, sizeof growth->held);
}

// Loads a store file into the page cache and keeps it there. Readahead is disabled because it
// creates large folios, which make small writes more expensive than in a long-running store.
static enum err hold(int fd, struct held *out)
{
    static uint8_t room[1 << 20];
    struct stat file;
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    while (read(fd, room, sizeof room) > 0)
        continue;
    if (fstat(fd, &file) != 0 || file.st_size == 0)
        return ERR_IO;
    size_t length = (size_t)file.st_size;
    void *at = mmap(NULL, length, PROT_READ, MAP_SHARED, fd, 0);
    if (at == MAP_FAILED)
        return ERR_IO;
    *out = (struct held){.at = at, .length = length};
    return mlock(at, length) == 0 ? ERR_OK : ERR_FULL;
}

static enum err hold_all(struct growth *growth, struct errmsg *detail)
{
    enum err error = ERR_OK;
    for (int i = 0; i < LOCAL_CLUSTER_NODES && error == ERR_OK; i++) {
        char path[PATH_BYTES_MAX];
        snprintf(path, sizeof path, "%s/node-%d/data/data.mdb", growth->cluster.directory, i + 1);
        int fd = open(path, O_RDONLY | O_CLOEXEC);
        error = fd >= 0 ? hold(fd, &growth->held[i]) : ERR_IO;
        if (error != ERR_OK)
            error =
                errmsg_set(detail, error, "%.300s cannot be held in memory: see ulimit -l", path);
        if (fd >= 0)
            close(fd);
    }
    return error;
}

static enum err run(struct growth *growth, const char *durability, size_t size, unsigned turn,
                    struct errmsg *detail)
{
    uint64_t records = growth->sizes[size];
    char path[PATH_BYTES_MAX];
    if ((size_t)snprintf(path, sizeof path, "%s/%llu", growth->directory,
                         (unsigned long long)records) >= sizeof path)
        return errmsg_set(detail, ERR_TOO_LARGE, "the path of %.300s is too long",
                          growth->directory);
    enum err error =
        local_cluster_start(&growth->cluster, BRUSIO_PROGRAM, path, durability, detail);
    if (error != ERR_OK)
        return error;
    // Do this before connecting, because the nodes would close idle connections.
    error = hold_all(growth, detail);
    if (error == ERR_OK)
        error = load_open(&growth->load,
                          &(struct load_config){.ports = growth->cluster.ports,
                                                .port_count = LOCAL_CLUSTER_NODES,
                                                .connection_count = CLIENTS},
                          detail);
    if (error == ERR_OK) {
        error = fill(growth, records, detail);
        if (error == ERR_OK)
            error = measure(growth, size, turn, detail);
        load_close(&growth->load);
    }
    let_go(growth);
    local_cluster_stop(&growth->cluster);
    return error;
}

static enum err run_all(struct growth *growth, const char *durability, struct errmsg *detail)
{
    enum err error = ERR_OK;
    memset(growth->figures, 0, sizeof growth->figures);
    for (unsigned turn = 0; turn < TURNS; turn++)
        for (size_t i = 0; i < growth->size_count && error == ERR_OK; i++)
            error = run(growth, durability, i, turn, detail);
    for (size_t i = 0; i < growth->size_count && error == ERR_OK; i++)
        print(durability, growth->sizes[i], &growth->figures[i]);
    return error;
}

static bool read_sizes(struct growth *growth, int count, char **texts)
{
    static const uint64_t usual[] = {10000, 100000, 1000000};
    if (count == 0) {
        memcpy(growth->sizes, usual, sizeof usual);
        growth->size_count = sizeof usual / sizeof usual[0];
        return true;
    }
    if (count > SIZES_MAX)
        return false;
    for (int i = 0; i < count; i++) {
        char *end;
        uint64_t size = strtoull(texts[i], &end, 10);
        if (*end != '\0' || size == 0 || size > WORKLOAD_KEYS_MAX)
            return false;
        growth->sizes[growth->size_count++] = size;
    }
    return true;
}

int main(int argc, char **argv)
{
    struct growth *growth = memory_zeroed(1, sizeof *growth);
    if (argc < 2 || argv[1][0] == '-' || !read_sizes(growth, argc - 2, argv + 2)) {
        fprintf(stderr, "usage: bench_growth DIRECTORY [RECORDS...], each at most %d\n",
                WORKLOAD_KEYS_MAX);
        free(growth);
        return 2;
    }
    growth->directory = argv[1];
    struct errmsg detail = {""};
    enum err error = bench_begin(argv[1], &detail);
    for (size_t i = 0; i < DURABILITIES && error == ERR_OK; i++)
        error = run_all(growth, durabilities[i], &detail);
    if (error != ERR_OK)
        fprintf(stderr, "bench_growth: %s\n", detail.text);
    free(growth);
    return error == ERR_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
