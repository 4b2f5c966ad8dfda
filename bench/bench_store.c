// What a put and a get cost, by durability and number of records: one JSON line for each
// measurement.
//
//   bench_store DIRECTORY [RECORDS...]
//
// The cost of a put holds what is done behind it, until LMDB has everything. DIRECTORY is made, and
// the stores left in it for a look with the tools of LMDB.
#include "store/engine/store_logged.h"
#include "base/check.h"
#include "base/random.h"

#include <errno.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

enum { VALUE_BYTES = 100, BATCHES_AHEAD_MAX = 32, PUTS = 2000000, PATH_BYTES_MAX = 4096 };

static const uint64_t records_default[] = {100000, 1000000, 10000000};

struct bench {
    struct store port;
    struct store_logged *logged;
    const char *name;
    uint64_t records;
    uint64_t reported;
    sem_t notified;
};

static void notify(void *context)
{
    struct bench *bench = context;
    CHECK(sem_post(&bench->notified) == 0);
}

static void done(void *context, uint64_t batch, enum err error)
{
    struct bench *bench = context;
    CHECK(error == ERR_OK);
    bench->reported = batch;
}

static uint64_t clock_ns(clockid_t clock)
{
    struct timespec now;
    CHECK(clock_gettime(clock, &now) == 0);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

static void wait_for(struct bench *bench, uint64_t batch)
{
    while (bench->reported < batch) {
        CHECK(sem_wait(&bench->notified) == 0);
        store_logged_poll(bench->logged);
    }
}

// Until LMDB has everything.
static void wait_until_filled(struct bench *bench)
{
    while (store_logged_backlog_bytes(bench->logged) > 0) {
        store_logged_flush(bench->logged);
        CHECK(sem_wait(&bench->notified) == 0);
        store_logged_poll(bench->logged);
    }
}

// As records are keyed: keyspace, slot, then what the user named; `i` spread over all slots.
static struct slice key_of(uint64_t i, uint8_t bytes[32])
{
    uint64_t spread = i * UINT64_C(0x9e3779b97f4a7c15);
    int length = snprintf((char *)bytes, 32, "%c%c%c%c%c%ckey-%llu", 0, 0, 0, 1,
                          (int)(spread >> 58), (int)(spread >> 50) & 0xff, (unsigned long long)i);
    return slice_of(bytes, (size_t)length);
}

static void report(const struct bench *bench, const char *what, uint64_t batch_puts, uint64_t count,
                   uint64_t wall_ns, uint64_t processor_ns)
{
    printf("{\"bench\":\"store\",\"store\":\"%s\",\"what\":\"%s\",\"records\":%llu,\"batch\":%llu,"
           "\"count\":%llu,\"ns_per_op\":%.1f,\"cpu_ns_per_op\":%.1f}\n",
           bench->name, what, (unsigned long long)bench->records, (unsigned long long)batch_puts,
           (unsigned long long)count, (double)wall_ns / (double)count,
           (double)processor_ns / (double)count);
    fflush(stdout);
}

static void bench_puts(struct bench *bench, const char *what, uint64_t batch_puts, uint64_t count,
                       bool fill)
{
    struct rng rng;
    rng_init(&rng, 1);
    uint8_t key[32];
    uint8_t value[VALUE_BYTES] = {1};
    uint64_t wall_ns = clock_ns(CLOCK_MONOTONIC);
    uint64_t processor_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    uint64_t batch = bench->reported;
    for (uint64_t i = 0; i < count; i++) {
        struct slice name = key_of(fill ? i : rng_below(&rng, bench->records), key);
        bench->port.ops->put(bench->port.self, STORE_RECORDS, name, slice_of(value, sizeof value));
        if ((i + 1) % batch_puts == 0 || i + 1 == count) {
            batch = bench->port.ops->commit(bench->port.self);
            wait_for(bench, batch > BATCHES_AHEAD_MAX ? batch - BATCHES_AHEAD_MAX : 0);
        }
    }
    wait_for(bench, batch);
    wait_until_filled(bench);
    report(bench, what, batch_puts, count, clock_ns(CLOCK_MONOTONIC) - wall_ns,
           clock_ns(CLOCK_PROCESS_CPUTIME_ID) - processor_ns);
}

static void bench_gets(struct bench *bench, uint64_t count)
{
    struct rng rng;
    rng_init(&rng, 2);
    uint8_t key[32];
    uint64_t wall_ns = clock_ns(CLOCK_MONOTONIC);
    uint64_t processor_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    for (uint64_t i = 0; i < count; i++) {
        struct slice found;
        struct slice name = key_of(rng_below(&rng, bench->records), key);
        CHECK(bench->port.ops->get(bench->port.self, STORE_RECORDS, name, &found, STORE_PLAIN) ==
              ERR_OK);
        CHECK(found.length == VALUE_BYTES);
    }
    report(bench, "get", 0, count, clock_ns(CLOCK_MONOTONIC) - wall_ns,
           clock_ns(CLOCK_PROCESS_CPUTIME_ID) - processor_ns);
}

static bool count_pair(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    (*(uint64_t *)context)++;
    return true;
}

static void bench_scan(struct bench *bench)
{
    uint64_t count = 0;
    struct slice nothing = slice_of(NULL, 0);
    uint64_t wall_ns = clock_ns(CLOCK_MONOTONIC);
    uint64_t processor_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
    CHECK(bench->port.ops->scan(bench->port.self, STORE_RECORDS, nothing, nothing, count_pair,
                                &count, STORE_PLAIN) == ERR_OK);
    CHECK(count == bench->records);
    report(bench, "scan", 0, count, clock_ns(CLOCK_MONOTONIC) - wall_ns,
           clock_ns(CLOCK_PROCESS_CPUTIME_ID) - processor_ns);
}

static int run(const char *directory, enum durability durability, uint64_t records)
{
    const char *name = durability == DURABILITY_COMMIT ? "commit" : "interval";
    struct bench bench = {.name = name, .records = records};
    struct errmsg detail = {0};
    char path[PATH_BYTES_MAX];
    struct store_logged_config config = {.directory = path,
                                         .durability = durability,
                                         .notify = notify,
                                         .done = done,
                                         .context = &bench};
    CHECK((size_t)snprintf(path, sizeof path, "%s/%s-%" PRIu64, directory, name, records) <
          sizeof path);
    CHECK(sem_init(&bench.notified, 0, 0) == 0);
    if (store_logged_open(&config, &bench.logged, &detail) != ERR_OK) {
        fprintf(stderr, "%s\n", detail.text);
        return EXIT_FAILURE;
    }
    bench.port = store_logged_port(bench.logged);
    bench_puts(&bench, "fill", 1000, records, true);
    bench_puts(&bench, "put", 10, PUTS, false);
    bench_gets(&bench, records < PUTS ? records : PUTS);
    bench_scan(&bench);
    store_logged_close(bench.logged);
    sem_destroy(&bench.notified);
    return EXIT_SUCCESS;
}

static int run_both(const char *directory, uint64_t records)
{
    int status = run(directory, DURABILITY_COMMIT, records);
    return status == EXIT_SUCCESS ? run(directory, DURABILITY_INTERVAL, records) : status;
}

int main(int argc, char **argv)
{
    if (argc < 2 || argv[1][0] == '-') {
        fprintf(stderr, "usage: bench_store DIRECTORY [RECORDS...]\n");
        return 2;
    }
    if (mkdir(argv[1], 0700) != 0 && errno != EEXIST) {
        perror(argv[1]);
        return EXIT_FAILURE;
    }
    int status = EXIT_SUCCESS;
    if (argc == 2)
        for (size_t i = 0; i < sizeof records_default / sizeof records_default[0]; i++)
            status = status == EXIT_SUCCESS ? run_both(argv[1], records_default[i]) : status;
    for (int i = 2; i < argc && status == EXIT_SUCCESS; i++) {
        uint64_t records = strtoull(argv[i], NULL, 10);
        if (records == 0) {
            fprintf(stderr, "RECORDS must be at least 1\n");
            return 2;
        }
        status = run_both(argv[1], records);
    }
    return status;
}
