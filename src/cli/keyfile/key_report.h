// The warnings of an import: every row or field that was skipped, or read in a way that the user
// may not expect.
//
// A report has a bounded size. Repeated warnings of the same kind about the same field are merged
// into one, which records their count and the first line number.
#ifndef BRUSIO_CLI_KEYFILE_KEY_REPORT_H
#define BRUSIO_CLI_KEYFILE_KEY_REPORT_H

#include "base/buf.h"

// Each kind of import warning is X(name, code, message). The code appears in the JSON output. The
// message of IGNORED_FIELD is printed after the field's name.
#define KEY_WARNINGS(X)                                                                            \
    X(IGNORED_FIELD, "ignored_field", "was not imported")                                          \
    X(MORE_FIELDS, "more_ignored_fields", "more fields were not imported than can be listed")      \
    X(REPEATED, "repeated_key", "skipped because a later row has the same key")                    \
    X(EXPIRED, "expired", "skipped because the key has already expired")                           \
    X(NULL_VALUE, "null_value", "skipped because the value is null")                               \
    X(ZERO_TTL, "zero_ttl", "a TTL of 0 was read as no expiry")                                    \
    X(NOT_DATA, "not_data", "skipped as a title, a comment or a repeated header")                  \
    X(TOTAL_ROW, "total_row", "the row was read as a key, but may be a spreadsheet's total")       \
    X(JSON_VALUE, "json_value", "the value is an object or array and was read as its JSON text")   \
    X(BASE64_KEY, "base64_key", "both the key and the value were decoded from Base64")             \
    X(CONSUL, "consul", "read as Consul output: the value was decoded from Base64")                \
    X(ETCD, "etcd", "read as etcd output: the key and the value were decoded from Base64")         \
    X(NO_VALUE, "no_value", "the row has no value, which Consul and etcd use for an empty value")  \
    X(PARTIAL, "partial_listing", "etcd returned only some of the keys; run it without --limit")   \
    X(CELL_COUNT, "cell_count", "the row and the header have different numbers of cells")          \
    X(SPACES_REMOVED, "spaces_removed", "spaces around an unquoted cell were removed")             \
    X(SPACES_KEPT, "spaces_kept", "spaces around an unquoted cell were kept")                      \
    X(GUARD_REMOVED, "apostrophe_removed", "a leading apostrophe was removed as a formula guard")  \
    X(GUARD_KEPT, "apostrophe_kept", "a leading apostrophe was kept; it may be a formula guard")   \
    X(QUOTES_REMOVED, "quotes_removed", "the quotes around a tab-separated cell were removed")     \
    X(QUOTES_KEPT, "quotes_kept", "the quotes were kept because text follows the closing one")     \
    X(BACKSLASH_KEPT, "backslash_kept", "a backslash sequence such as \\n or \\N was not decoded") \
    X(WINDOWS_1252, "windows_1252",                                                                \
      "not UTF-8, so it was read as Windows-1252; if the file has another "                        \
      "code page, save it as UTF-8")                                                               \
    X(TOO_LARGE, "too_large", "skipped because its value or one of its elements exceeds 8 MiB")    \
    X(LONG_KEY, "long_key", "skipped because the key exceeds 64 KiB")                              \
    X(MODULE_VALUE, "module_value", "skipped because its type belongs to a Redis module")          \
    X(ARRAY, "array", "skipped because arrays are not supported")                                  \
    X(PRODUCERS, "stream_producers", "imported without the ids of its idempotent producers")       \
    X(OTHER_DATABASE, "other_database", "skipped because only one database is imported")           \
    X(MISSING_SLOTS, "missing_slots", "not imported because no Redis Cluster node serves them")    \
    X(UNKNOWN_SHARDS, "unknown_shards",                                                            \
      "the server refused CLUSTER NODES; if it is part of a Redis Cluster, only its own shard "    \
      "was imported")                                                                              \
    X(NOT_EMPTY, "not_empty",                                                                      \
      "it was not empty, so keys that Redis has deleted may remain; --replace deletes them")       \
    X(UNUSED_KEYSPACE, "unused_keyspace",                                                          \
      "it has keys, but its database is empty in the snapshot; if they are from a rehearsal, "     \
      "run 'brusio call FLUSHDB --keyspace NAME'")                                                 \
    X(MISSING, "missing", "missing from Brusio")                                                   \
    X(EXTRA, "extra", "only in Brusio")                                                            \
    X(DIFFERENT, "different", "the type, value or expiry time differs")                            \
    X(FUNCTION, "function", "missing from Brusio, or different there")                             \
    X(REFUSED_FUNCTION, "function",                                                                \
      "skipped because Brusio refused it; a library needs an unscoped token, and "                 \
      "'brusio call FUNCTION LOAD' shows other causes")                                            \
    X(EXTRA_FUNCTION, "extra_function",                                                            \
      "only in Brusio; if it is from a rehearsal, run 'brusio call FUNCTION DELETE NAME'")         \
    X(UNKNOWN_FUNCTIONS, "unknown_functions",                                                      \
      "the server refused FUNCTION DUMP, so its function libraries are unknown")                   \
    X(SCANNED, "scanned",                                                                          \
      "the server refused PSYNC and was read with SCAN, so the copy is consistent only if "        \
      "nothing wrote to it")                                                                       \
    X(COMMAND, "unsupported_command", "the Redis server has run it, but Brusio does not have it")  \
    X(MAXMEMORY, "maxmemory",                                                                      \
      "not copied; after the move, pass it to CONFIG SET in each database that needs a limit")     \
    X(MODULE_DATA, "module_data", "skipped as the auxiliary data of a Redis module")               \
    X(TRUNCATED, "truncated", "skipped as an incomplete command or transaction")

enum key_warning_kind {
#define X(name, code, message) KEY_WARNING_##name,
    KEY_WARNINGS(X)
#undef X
        KEY_WARNING_KINDS
};

enum { KEY_REPORT_FIELDS_MAX = 256, KEY_WARNING_FIELD_BYTES = 64 };

struct key_warning {
    enum key_warning_kind kind;
    // The field's name as valid UTF-8, possibly truncated; "" for a warning about a whole row.
    char field[KEY_WARNING_FIELD_BYTES];
    bool names_key; // `field` holds a key instead of a field's name
    uint64_t field_hash;
    uint64_t count;
    uint64_t first_line; // 0 if unknown
};

// A zeroed report is empty.
struct key_report {
    struct key_warning warnings[KEY_WARNING_KINDS + KEY_REPORT_FIELDS_MAX];
    size_t count;
    size_t field_count;
    bool is_of_snapshot; // the input is an RDB file, which has records instead of rows
};

// Records `count` occurrences of a warning about whole rows.
void key_report_add(struct key_report *report, enum key_warning_kind kind, uint64_t line,
                    uint64_t count);

// Records that a non-empty field was not imported.
void key_report_ignored(struct key_report *report, struct slice field, uint64_t line);

// Records a warning that names a key. Beyond KEY_REPORT_FIELDS_MAX keys, it is only counted.
void key_report_key(struct key_report *report, enum key_warning_kind kind, struct slice key);

// Adds the warnings about a Redis snapshot that `from` has.
void key_report_merge(struct key_report *report, const struct key_report *from);

// Parses a list of codes such as "too_large,extra" into a set with one bit for each kind. Returns
// false if one is not the code of a difference.
bool key_warning_parse_differences(const char *codes, uint64_t *kinds);
// Counts what a copy of Redis lacks or has in addition, except for the kinds in `ignored`.
uint64_t key_warning_differences(const struct key_warning *warning, uint64_t ignored);

const char *key_warning_code(const struct key_warning *warning);

// Returns what a warning with `names_key` names, such as "key" or "keyspace".
const char *key_warning_noun(const struct key_warning *warning);

// Appends a sentence such as `line 2 and 4 more: the field "note" was not imported`.
void key_warning_append(struct buf *out, const struct key_report *report,
                        const struct key_warning *warning);

#endif
