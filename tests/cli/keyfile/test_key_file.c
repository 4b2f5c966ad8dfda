#include "cli/keyfile/key_file.h"

#include "base/random.h"
#include "base/utc_time.h"
#include "cli/keyfile/element_json.h"
#include "testing.h"

enum { NOW_MS = 1000000 };

static enum err read_bytes(struct key_reader *reader, const char *path, struct slice bytes,
                           key_visit *visit, void *context)
{
    key_reader_init(reader, NULL, NOW_MS, visit, context);
    input_init_slice(&reader->input, bytes);
    enum err error = key_file_read(reader, path);
    key_reader_release(reader);
    return error;
}

static enum err render_entry(void *context, struct key_reader *reader,
                             const struct snapshot_entry *entry)
{
    struct buf *out = context;
    (void)reader;
    buf_append_slice(out, entry->key);
    buf_append_u8(out, '=');
    if (entry->type == VALUE_STRING) {
        buf_append_slice(out, entry->value);
    } else {
        struct element_decoder decoder;
        element_decoder_init(&decoder);
        element_decoder_open(&decoder, entry);
        element_json_write(out, &decoder);
        element_decoder_release(&decoder);
    }
    if (entry->expiry_ms != 0)
        buf_append_format(out, "@%llu", (unsigned long long)entry->expiry_ms);
    buf_append_u8(out, ';');
    return ERR_OK;
}

// `expected` has "key=value@expiry;" for each entry, followed by " code:field" for each warning.
static void expect_bytes(const char *path, struct slice bytes, const char *expected)
{
    struct key_reader reader;
    struct buf out;
    buf_init(&out, 1000);
    if (read_bytes(&reader, path, bytes, render_entry, &out) != ERR_OK)
        fail_msg("expected %s, but: %s", expected, reader.problem.text);
    for (size_t i = 0; i < reader.report.count; i++) {
        const struct key_warning *warning = &reader.report.warnings[i];
        buf_append_format(&out, " %s%s%s", key_warning_code(warning),
                          warning->field[0] != '\0' ? ":" : "", warning->field);
    }
    buf_append_u8(&out, 0);
    assert_string_equal(out.bytes, expected);
    buf_release(&out);
}

static void expect(const char *path, const char *text, const char *expected)
{
    expect_bytes(path, slice_of_text(text), expected);
}

static void expect_error(const char *path, const char *text, uint64_t line, const char *words)
{
    struct key_reader reader;
    struct buf out;
    buf_init(&out, SIZE_MAX);
    if (read_bytes(&reader, path, slice_of_text(text), render_entry, &out) == ERR_OK)
        fail_msg("accepted: %.200s", text);
    if (reader.line != line || strstr(reader.problem.text, words) == NULL)
        fail_msg("%.200s: line %llu: %s", text, (unsigned long long)reader.line,
                 reader.problem.text);
    buf_release(&out);
}

TEST(test_key_file__chooses_the_format_by_extension_or_content)
{
    assert_ptr_equal(key_file_format("a.CSV"), &key_format_csv);
    assert_ptr_equal(key_file_format("a.tsv"), &key_format_tsv);
    assert_ptr_equal(key_file_format("a.csv.resp"), &key_format_resp);
    assert_ptr_equal(key_file_format("csv"), &key_format_json);
    expect("-", "", "");
    expect("-", "key;value\na;1", "a=1;");
    expect("a.txt", "SET a 1", "a=1;");
    expect_error("-", "a=1\n", 0, "unknown format");
    expect_error("a.csv", "PK\3\4", 0, "unzip a.csv");
}

TEST(test_key_file__reads_tables_as_people_save_them)
{
    expect("a.csv", "My keys\n\n Value ;KEY\n1;a\n\n;;\n\"2;\";b\n", "a=1;b=2;; not_data");
    expect("a.tsv", "\xef\xbb\xbfkey\tvalue\r\na\t1", "a=1;");
    expect_bytes("a.csv", slice_of("\xff\xfek\0e\0y\0,\0v\0a\0l\0u\0e\0\n\0a\0,\0001\0", 28),
                 "a=1;");
    expect("a.csv", "key,value\na,1\n\xef\xbb\xbfkey,value\nb,2\n", "a=1;b=2; not_data");
    expect("a.csv", "|key|value|\n|---|---|\n|a|1|\n", "a=1; not_data");
    expect("a.csv", "key,value\na,1\nTotal,1\n", "a=1;Total=1; total_row");
    expect("a.csv", "key, value\na, 1\n", "a=1; spaces_removed");
    expect("a.csv", "key,value\na, 1\n", "a= 1; spaces_kept");
    expect("a.csv", "key,value,note,,unused\na,1,x,y,\n",
           "a=1; ignored_field:note ignored_field:column 4");
    expect("a.csv", "key,value,encoding\nYQ==,MQ,base64\n", "a=1; base64_key");
    expect("a.csv", "key,value_base64\nname,MQ==\n", "name=1;");
    expect("a.tsv", "key\tvalue\na\t\"x\" y\nb\t\"z\"\nc\t\\N\n",
           "a=\"x\" y;b=z;c=\\N; quotes_kept quotes_removed backslash_kept");
}

TEST(test_key_file__rejects_tables_that_cannot_be_read_with_certainty)
{
    expect_error("a.csv", "a,1\nb,2\n", 0, "no header");
    expect_error("a.csv", "key,value\na,\"open\nb,2\n", 2, "quote is not closed");
    expect_error("a.csv", "key,value\na,\"say \\\"hi\\\"\"\n", 2, "closing quote");
    expect_error("a.csv", "key,value\na,1\nb;2\n", 3, "has 1 cell,");
    expect_error("a.csv", "key,value\nprice,1,50\n", 2, "has 3 cells");
    expect_error("a.csv", "key,value,value\na,1,2\n", 2, "occurs twice");
    expect_error("a.csv", "key,value,encoding\na,1,\na,1,hex\n", 3, "unknown encoding");
    expect_error("a.csv", "key,value\na,K\xc3\xa4se\nb,K\xe4se\n", 3, "--charset windows-1252");
    expect_error("-", "\n{\"key\":\"a\",\"value\":\"K\xe4se\"}", 2, "--charset windows-1252");
    expect_error("a.csv", "key,value\n,1\n", 2, "key is empty");
}

TEST(test_key_file__does_not_mistake_a_value_for_the_header)
{
    expect("a.tsv", "key\tvalue\na\t1,key,value,2\n", "a=1,key,value,2;");
    expect("a.csv", "key;value\na;\"1\nkey,value\n2\"\n", "a=1\nkey,value\n2;");
}

TEST(test_key_file__removes_formula_guards_only_from_exports)
{
    expect("a.csv", "key,value\na,'-Xmx2g'\n", "a='-Xmx2g';");
    expect("a.csv", "key,value\na,\"'=1\"\n", "a='=1; apostrophe_kept");
    expect("a.csv", "key,value,encoding,expires\na,'=1,,\n", "a==1; apostrophe_removed");
}

// The oldest exports have unquoted spaces, unguarded Base64, and commas in a .tsv file.
TEST(test_key_file__reads_the_oldest_exports_exactly)
{
    expect("a.tsv",
           "key,value,encoding,expires\r\n ,,,\r\na, 1 ,,\r\nb,\"'-x'\",,\r\nc,\"''=1\",,\r\n"
           "key,value,,\r\n+A==,MQ==,base64,1970-01-01T00:00:01.000Z\r\n",
           " =;a= 1 ;b=-x';c='=1;key=value;\xf8=1@1000;");
}

TEST(test_key_file__reads_expiry_times_and_ttls)
{
    expect("a.csv", "key,value,TTL\na,1,60\nb,2,-1\nc,3,\nd,4,60.0\ne,5,0\n",
           "a=1@1060000;b=2;c=3;d=4@1060000;e=5; zero_ttl");
    expect("a.csv", "key,value,expires\na,1,1970-01-01 01:00:01+01:00\nb,2,1700000000\nc,3,NULL\n",
           "a=1@1000;b=2@1700000000000;c=3;");
    expect("a.csv", "key,value,pttl,expires\na,1,5,1700000000001\n",
           "a=1@1700000000001; ignored_field:pttl");
    expect_error("a.csv", "key,value,ttl\na,1,3.600\n", 2, "whole number of seconds");
    expect_error("a.csv", "key,value,ttl\na,1,1700000000\n", 2, "10 years");
    expect_error("a.csv", "key,value,expires\na,1,2030-01-01 12:00:00\n", 2, "time zone");
    expect_error("a.csv", "key,value,expires\na,1,47484\n", 2, "time zone");
}

TEST(test_key_file__reads_json_values_as_written)
{
    expect("-", "[{\"key\":1,\"value\":1.10},\n {\"key\":\"b\",\"value\":123456789012345678901}]",
           "1=1.10;b=123456789012345678901;");
    expect("-", "{\"key\":\"a\",\"value\":true,\"expires\":null,\"owner\":\"x\",\"tag\":null}",
           "a=true; ignored_field:owner");
    expect("-", "{\"key\":\"a\",\"value\":{\"b\": [1]}}{\"key\":\"b\",\"value\":null}",
           "a={\"b\": [1]}; json_value null_value");
    expect("-", "{\"key\":\"\\ud83d\\ude00\",\"value_base64\":\"-_-_\\naGk\"}",
           "\xf0\x9f\x98\x80=\xfb\xff\xbfhi;");
}

TEST(test_key_file__rejects_malformed_json)
{
    expect_error("-", "\n{\"key\":\"a\",\"value_base64\":\"*\"}", 2, "not Base64");
    expect_error("-", "{\"key\":\"a\"}", 1, "no \"value\"");
    expect_error("-", "{\"key\":\"a\",\"value\":\"C:\\dir\"}", 1, "cannot decode");
    expect_error("-", "{\"key\":\"a\",\"value\":\"\\u00g0\"}", 1, "cannot decode");
    expect_error("-", "{\"a\":\"1\"}", 1, "to_entries");
    expect_error("-", "[{\"key\":\"a\",\"value\":\"1\"}", 1, "ends early");
    expect_error("-", "[{\"key\":\"a\",\"value\":\"1\"},", 1, "ends early");
    expect_error("-", "{\"key\":\"a\",\"value\":\"1\n\"}", 1, "malformed");
    expect_error("-", "{\"key\":\"a\",\"value\":[1,}", 1, "malformed");
    expect_error("-", "{\"key\":\"a\",\"value\":\"\\ud83d\"}", 1, "cannot decode");
}

TEST(test_key_file__decodes_consul_and_etcd_output)
{
    expect("-", "[{\"key\":\"a\",\"flags\":0,\"value\":\"MQ==\"},{\"Key\":\"b\",\"flags\":0}]",
           "a=1;b=; consul no_value");
    expect("-", "{\"Key\":\"a\",\"Flags\":4,\"Value\":\"\",\"LockIndex\":1,\"Session\":\"s\"}",
           "a=; lease consul ignored_field:Flags");
    expect(
        "-",
        "{\"kvs\":[{\"key\":\"YQ==\",\"value\":\"\",\"version\":1,\"lease\":\"0\"}],\"count\":1}",
        "a=; etcd");
    expect("-",
           "{\"header\":{},\"kvs\":[{\"key\":\"YQ==\",\"value\":\"MQ==\",\"lease\":7}],"
           "\"more\":true}",
           "a=1; lease etcd partial_listing");
    expect("-", "{\"header\":{\"cluster_id\":14841639068965178418}}", "");
    expect_error("-", "{\"key\":\"a\",\"flags\":0,\"value\":\"a b\"}", 1, "Consul");
}

TEST(test_key_file__reads_redis_commands)
{
    expect("a.resp", "*3\r\n$3\r\nset\r\n$1\r\na\r\n$1\r\n1\r\n\r\n", "a=1;");
    expect("a.resp", "*5\n$3\nSET\n$1\na\n$1\n1\n$2\nEX\n$1\n9", "a=1@1009000;");
    expect("a.resp", "SELECT 0\nSETEX a 9 \"x\\x41\\n\"\nset 'b\\'' \"\" exat 7\r\n# end",
           "a=xA\n@1009000;b'=@7000; not_data");
    expect_error("a.resp", "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$9\r\n1\r\n", 1, "truncated");
    expect_error("a.resp", "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$2\r\n1\r\n\r\n", 1, "length");
    expect_error("a.resp", "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$999999999\r\n", 1, "8 MiB");
    expect_error("a.resp", "SET a 1\nSET a 1 NX\n", 2, "redis-cli --pipe");
    expect_error("a.resp", "SET a 1 EX 0\n", 1, "positive");
    expect_error("a.resp", "SET a \"1\n", 1, "not closed");
}

// --- collections

#define ROW(type, items) "{\"key\":\"k\",\"type\":\"" type "\",\"items\":[" items "]}\n"
#define UNFINISHED "{\"key\":\"k\",\"type\":\"list\",\"more\":true,\"items\":[{\"value\":1}]}\n"
#define ENTRY(id) "{\"id\":\"" id "\",\"fields\":[{\"field\":\"a\",\"value\":\"b\"}]}"

TEST(test_key_file__reads_collections)
{
    expect("-", UNFINISHED ROW("list", "{\"value_base64\":\"Yg==\"}"),
           "k=[{\"value\":\"1\"},{\"value\":\"b\"}];");
    expect("-", ROW("zset", "{\"score\":1.50,\"member\":\"a\"}"),
           "k=[{\"member\":\"a\",\"score\":\"1.5\"}];");
    expect("-", ROW("stream", ENTRY("1-2")),
           "k=[" ENTRY("1-2") ",{\"last_id\":\"1-2\",\"max_deleted_id\":\"0-0\","
                              "\"entries_added\":\"1\"}];");
    expect("a.csv", "key,value,encoding,expires\n,\"[{\"\"member\"\":1}]\",set base64,\n",
           "=[{\"member\":\"1\"}];");
    expect("-", "del k\nsadd k a\npexpireat k 7\nSET b 1", "k=[{\"member\":\"a\"}]@7;b=1;");
}

TEST(test_key_file__reads_a_row_with_a_value_as_a_string_whatever_its_type)
{
    expect("-", "{\"key\":\"a\",\"value\":1,\"type\":\"list\",\"items\":[]}",
           "a=1; ignored_field:type ignored_field:items");
}

TEST(test_key_file__rejects_incomplete_and_malformed_collections)
{
    expect_error("-", UNFINISHED, 1, "ends inside a collection");
    expect_error("-", UNFINISHED "{\"key\":\"k\",\"value\":1}", 2, "does not continue");
    expect_error("-", ROW("tree", ""), 1, "needs the \"type\"");
    expect_error("-", ROW("set", ""), 1, "no items");
    expect_error("-", ROW("hash", "{\"field\":1}"), 1, "members \"field\" and \"value\"");
    expect_error("-", ROW("set", "{\"member\":1,\"note\":2}"), 1, "only the member \"member\"");
    expect_error("-", ROW("zset", "{\"member\":1,\"score\":\"nan\"}"), 1, "not a number");
    expect_error("-", ROW("stream", ENTRY("2-0") "," ENTRY("1-0")), 1, "ascending");
    expect_error("a.resp", "DEL k\nXGROUP CREATECONSUMER k g c\n", 2, "before it is used");
    expect_error("a.resp", "DEL k\nXADD k 1-1 a\n", 2, "fields with values");
    expect_error("a.resp", "RPUSH k a\n", 1, "redis-cli --pipe");
    expect_error("a.resp", "DEL k\nRPUSH k a\nSADD k a\n", 3, "redis-cli --pipe");
    expect_error("a.resp", "DEL k\nSET a 1\n", 2, "DEL can be imported only");
}

// --- round trips

static enum err collect_entry(void *context, struct key_reader *reader,
                              const struct snapshot_entry *entry)
{
    (void)reader;
    snapshot_entry_append(context, entry);
    return ERR_OK;
}

// Writes the entries in every format, and reads each file from a stream.
static void assert_round_trips(struct slice entries)
{
    static const char *const paths[] = {"a.jsonl", "a.csv", "a.tsv", "a.resp"};
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        const struct key_format *format = key_file_format(paths[i]);
        struct snapshot_entry entry;
        struct key_reader reader;
        struct buf file;
        struct buf read;
        buf_init(&file, SIZE_MAX);
        buf_init(&read, SIZE_MAX);
        buf_append_slice(&file, slice_of_text(format->header));
        for (struct cursor in = cursor_of(entries); snapshot_entry_next(&in, &entry);)
            format->write(&file, &entry);
        FILE *stream = fmemopen(file.bytes, file.length, "r");
        key_reader_init(&reader, stream, NOW_MS, collect_entry, &read);
        if (key_file_read(&reader, "-") != ERR_OK)
            fail_msg("%s: %s", paths[i], reader.problem.text);
        assert_int_equal(reader.report.count, 0);
        assert_true(slice_equal(buf_slice(&read), entries));
        key_reader_release(&reader);
        fclose(stream);
        buf_release(&read);
        buf_release(&file);
    }
}

static void make_text(struct rng *rng, size_t pieces, struct buf *out)
{
    static const char *const samples[] = {
        "a", " ",  ",",  ";",  "\t",   "|",   "\"",    "'",      "=",        "-",           "+",
        "@", "\r", "\n", "\\", "null", "key", "value", "base64", "\xc3\xbc", "\xef\xbb\xbf"};
    buf_clear(out);
    for (size_t i = 0; i < pieces; i++) {
        if (rng_one_in(rng, 12))
            buf_append_u8(out, (uint8_t)rng_u64(rng));
        else
            buf_append_slice(
                out, slice_of_text(samples[rng_below(rng, sizeof samples / sizeof *samples)]));
    }
}

TEST(test_key_file__round_trips_random_entries_through_every_format)
{
    struct buf key;
    struct buf value;
    struct buf entries;
    buf_init(&key, KEY_BYTES_MAX);
    buf_init(&value, VALUE_BYTES_MAX);
    buf_init(&entries, SIZE_MAX);
    for (uint64_t seed = 1; seed <= 100; seed++) {
        struct rng rng;
        rng_init(&rng, seed);
        buf_clear(&entries);
        // The first file is larger than several of the reader's chunks.
        for (size_t rows = seed == 1 ? 10000 : 30; rows > 0; rows--) {
            make_text(&rng, 1 + rng_below(&rng, 3), &key);
            make_text(&rng, rng_below(&rng, 6), &value);
            const struct snapshot_entry entry = {
                .key = buf_slice(&key),
                .value = buf_slice(&value),
                .expiry_ms = rng_one_in(&rng, 3) ? 1 + rng_below(&rng, UTC_TIME_MS_MAX) : 0};
            snapshot_entry_append(&entries, &entry);
        }
        assert_round_trips(buf_slice(&entries));
    }
    buf_release(&entries);
    buf_release(&value);
    buf_release(&key);
}
