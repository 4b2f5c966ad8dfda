#include "cli/container/redis_service.h"
#include "testing.h"

#include <stdio.h>

enum { WORDS_MAX = 12 };

// Describes the result as the options, the other results and the refusals, separated by blanks.
static void assert_translation(struct redis_config *config, const char *expected)
{
    struct redis_service service;
    struct buf found;
    buf_init(&found, SIZE_MAX);
    redis_service_translate(config, "/data", &service);
    for (size_t i = 0; i < service.option_count; i++)
        buf_append_format(&found, "%s ", service.options[i]);
    if (service.addresses[0] != '\0')
        buf_append_format(&found, "addresses=%s ", service.addresses);
    if (service.save_points.length > 0)
        buf_append_format(&found, "save=%.*s ", (int)service.save_points.length,
                          (const char *)service.save_points.bytes);
    if (service.time_limit != NULL)
        buf_append_format(&found, "time-limit=%s ", service.time_limit);
    if (service.accepts_lost_second)
        buf_append_format(&found, "interval ");
    if (service.is_protected)
        buf_append_format(&found, "protected ");
    if (service.password != NULL)
        buf_append_format(&found, "password=%s ", service.password);
    found.length -= found.length > 0;
    buf_append_slice(&found, buf_slice(&service.refusals));
    buf_append_u8(&found, 0);
    assert_string_equal((const char *)found.bytes, expected);
    buf_release(&found);
    redis_service_release(&service);
    redis_config_release(config);
}

static struct redis_config config_of_file(const char *text)
{
    struct redis_config config = {0};
    struct errmsg detail;
    assert_int_equal(redis_config_add_text(&config, slice_of_text(text), "file", &detail), ERR_OK);
    return config;
}

TEST(test_redis_service__command_lines_become_options)
{
    static const struct {
        const char *words[WORDS_MAX];
        const char *expected;
    } cases[] = {
        {{"--appendonly", "yes", "--save", "60", "1"}, "save=60 1"},
        {{"--save", "--loglevel", "WARNING"}, "--log-level=warning interval"},
        {{"--save", "", "--requirepass", ""}, "interval"},
        {{"--requirepass", "--odd 'word\""}, "password=--odd 'word\""},
        {{"--save 900 1", "--requirepass 'two words'"}, "save=900 1 password=two words"},
        {{"--maxmemory", "1k", "--MAXMEMORY", "2mb"}, "--redis-maxmemory=2097152"},
        {{"--maxmemory-policy", "Allkeys-LFU"}, "--redis-maxmemory-policy=allkeys-lfu"},
        {{"--notify-keyspace-events", "Ex"}, "--redis-keyspace-events=Ex"},
        {{"--maxclients", "50", "--io-threads", "4"}, "--redis-max-clients=50 --io-threads=3"},
        {{"--timeout", "300", "--timeout", "0"}, ""},
        {{"--port", "6380"}, "addresses=:6380"},
        {{"--bind", "0.0.0.0"}, "addresses=0.0.0.0:6379"},
        {{"--bind", "* -::*"}, "addresses=:6379"},
        {{"--bind", "-::1", "127.0.0.1", "--port", "7"}, "addresses=-[::1]:7,127.0.0.1:7"},
        {{"--bind", "::"}, "addresses=[::]:6379"},
        {{"--bind", "127.0.0.1 ::1 ::*"}, "addresses=127.0.0.1:6379,[::]:6379"},
        {{"--bind", "*", "10.0.0.1", "::1", "0.0.0.0"}, "addresses=0.0.0.0:6379,[::1]:6379"},
        {{"--bind", "::1"}, "addresses=[::1]:6379"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct redis_config config = {0};
        struct errmsg detail;
        size_t count = 0;
        while (cases[i].words[count] != NULL)
            count++;
        assert_int_equal(redis_config_add_arguments(&config, count, cases[i].words, &detail),
                         ERR_OK);
        assert_translation(&config, cases[i].expected);
    }
}

TEST(test_redis_service__a_file_may_have_comments_quotes_and_any_line_ending)
{
    struct redis_config config =
        config_of_file("# port 1\r\n\r\n  Port\t6380 \rrequirepass \"a\\x41#\"\nlogfile \"\"\n"
                       "hash-max-ziplist-entries 512\nclient-output-buffer-limit normal 0 0 0");
    assert_translation(&config, "addresses=:6380 password=aA#");
}

TEST(test_redis_service__directives_combine_as_in_redis)
{
    static const char *const cases[][2] = {
        {"save 900 1\nsave 300 10 60 5", "save=900 1 300 10 60 5"},
        {"save 900 1\nsave \"\"\nsave 60 5", "save=60 5"},
        {"save \"\"\nappendonly yes", ""},
        {"appendonly yes\nappendfsync everysec", "interval"},
        {"appendfsync no\nappendfsync always", ""},
        {"port 0\nbind 127.0.0.1\nunixsocket redis.sock\nunixsocketperm 770",
         "--redis-socket=/data/redis.sock --redis-socket-mode=770"},
        {"unixsocket \"\"\nunixsocketperm 700", ""},
        {"bind 10.0.0.1 ::1", "addresses=10.0.0.1:6379,[::1]:6379"},
        {"databases 1", "--redis-databases=1"},
        {"timeout 300\nslowlog-log-slower-than -5\nslowlog-max-len 9",
         "--redis-idle-timeout-s=300 --redis-slowlog-log-slower-than=-1 --redis-slowlog-max-len=9"},
        {"lua-time-limit 5000", ""},
        {"busy-reply-threshold 30000", "time-limit=30000"},
        {"rename-command FLUSHALL \"\"\nrename-command KEYS ''",
         "--redis-disabled-commands=FLUSHALL,KEYS"},
        {"user default on >secret ~* &* +@all\nrequirepass old", "password=secret"},
        {"user default on nopass allkeys allcommands", ""},
        {"requirepass secret\nuser default on sanitize-payload "
         "#2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b ~* &* alldbs +@all",
         "password=secret"},
        {"latency-tracking no\nlatency-monitor-threshold 100\noom-score-adj yes\nlookahead 8", ""},
        {"tls-port 0\ntls-cert-file a\ntls-ciphers b", ""},
        {"port 0\ntls-port 7\ntls-cert-file a\ntls-key-file /b\ntls-auth-clients no",
         "--https-certificate=/data/a --https-key=/b --redis-tls addresses=:7"},
        {"proto-max-bulk-len 512MB\nlatency-tracking-info-percentiles 50 99 99.9", ""}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct redis_config config = config_of_file(cases[i][0]);
        assert_translation(&config, cases[i][1]);
    }
}

// These are the kinds of active lines in the files that come with Redis 6 to 8.8 and Valkey.
TEST(test_redis_service__the_stock_files_are_accepted)
{
    struct redis_config config = config_of_file(
        "bind 127.0.0.1 -::1\nprotected-mode yes\nport 6379\ntcp-backlog 511\ntimeout 0\n"
        "tcp-keepalive 300\ndaemonize no\nsupervised no\npidfile /var/run/redis_6379.pid\n"
        "loglevel notice\nlogfile \"\"\ndatabases 16\nalways-show-logo no\nset-proc-title yes\n"
        "proc-title-template \"{title} {listen-addr} {server-mode}\"\nlocale-collate \"\"\n"
        "hide-user-data-from-log yes\nsave 900 1\nstop-writes-on-bgsave-error yes\n"
        "rdbcompression yes\nrdbchecksum yes\nrdb-version-check strict\ndbfilename dump.rdb\n"
        "rdb-del-sync-files no\ndir ./\nreplica-serve-stale-data yes\nrepl-diskless-sync yes\n"
        "dual-channel-replication-enabled no\nacllog-max-len 128\nlazyfree-lazy-eviction no\n"
        "oom-score-adj no\noom-score-adj-values 0 200 800\ndisable-thp yes\nappendonly no\n"
        "appendfilename \"appendonly.aof\"\nappenddirname \"appendonlydir\"\n"
        "appendfsync everysec\nno-appendfsync-on-rewrite no\nauto-aof-rewrite-percentage 100\n"
        "aof-load-truncated yes\naof-use-rdb-preamble yes\naof-timestamp-enabled no\n"
        "lua-time-limit 5000\nslowlog-log-slower-than 10000\nslowlog-max-len 128\n"
        "commandlog-execution-slower-than 10000\ncommandlog-slow-execution-max-len 128\n"
        "commandlog-request-larger-than 1048576\nlatency-monitor-threshold 0\n"
        "notify-keyspace-events \"\"\nhash-max-listpack-entries 512\nlist-max-ziplist-size -2\n"
        "list-compress-depth 0\nset-max-intset-entries 512\nhll-sparse-max-bytes 3000\n"
        "stream-node-max-bytes 4096\narray-slice-size 4096\nactiverehashing yes\n"
        "client-output-buffer-limit pubsub 32mb 8mb 60\nhz 10\ndynamic-hz yes\n"
        "rdb-save-incremental-fsync yes\njemalloc-bg-thread yes\n");
    assert_translation(&config,
                       "--log-level=info --redis-keyspace-events= "
                       "addresses=127.0.0.1:6379,-[::1]:6379 save=900 1 interval protected");
}

TEST(test_redis_service__a_setting_without_an_equivalent_is_refused_by_name)
{
    static const char *const lines[] = {"replicaof primary 6379",
                                        "cluster-enabled yes",
                                        "rename-command FLUSHALL secret",
                                        "user default on nopass",
                                        "user default on >secret ~cache:* ~jobs:* +@all",
                                        "user default on #5e88 ~* +@all",
                                        "user other on >secret ~* +@all (+get ~a)",
                                        "tls-port 6379",
                                        "tls-port 6379\nport 0\ntls-cert-file a\ntls-key-file b",
                                        "save 60",
                                        "appendonly true",
                                        "protected-mode on",
                                        "hz 10 requirepass secret",
                                        "dbfilename a/b.rdb",
                                        "daemonize yes",
                                        "timeout soon",
                                        "databases 1025",
                                        "port 0",
                                        "maxmemory lots",
                                        "maxmemory-policy lru",
                                        "requirepass",
                                        "requirepass two words",
                                        "requirepass \" secret\"",
                                        "requirepass=secret",
                                        "apendonly yes"};
    for (size_t i = 0; i < sizeof lines / sizeof *lines; i++) {
        struct redis_config config = config_of_file(lines[i]);
        struct redis_service service;
        char name[64];
        snprintf(name, sizeof name, "'%.*s'", (int)strcspn(lines[i], " ="), lines[i]);
        redis_service_translate(&config, "/data", &service);
        buf_append_u8(&service.refusals, 0);
        assert_non_null(strstr((const char *)service.refusals.bytes, name));
        assert_null(strstr((const char *)service.refusals.bytes, "secret"));
        assert_true(service.password == NULL || service.password[0] != '\0');
        redis_service_release(&service);
        redis_config_release(&config);
    }
}

TEST(test_redis_service__an_unclosed_quote_is_reported_with_its_line)
{
    struct redis_config config = {0};
    struct errmsg detail;
    struct slice text = slice_of_text("port 1\r\nrequirepass \"secret\r\n");
    assert_int_equal(redis_config_add_text(&config, text, "redis.conf", &detail), ERR_INVALID);
    assert_string_equal(detail.text, "redis.conf, line 2: unbalanced quotes");
    redis_config_release(&config);
}
