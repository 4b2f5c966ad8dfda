// The warnings of an import: every row or field that was skipped, or read in a way that the user
// may not expect.
//
// A report has a bounded size. Repeated warnings of the same kind about the same field are merged
// into one, which records their count and the first line number.
#ifndef BRUSIO_CLI_KEYFILE_KEY_REPORT_H
#define BRUSIO_CLI_KEYFILE_KEY_REPORT_H

#include "base/buf.h"

enum key_warning_effect {
    KEY_EFFECT_NOTICE,
    // Brusio differs from Redis, but lacks none of its data because of the import. That matters
    // only to a comparison and to an import that applies commands.
    KEY_EFFECT_DIFFERENCE,
    // The import would drop or change data, so it writes nothing unless --ignore names the code.
    KEY_EFFECT_LOSS,
};

// Each kind of import warning is X(name, effect, code, message). The code appears in the JSON
// output. The message of IGNORED_FIELD is printed after the field's name.
#define KEY_WARNINGS(X)                                                                            \
    X(IGNORED_FIELD, LOSS, "ignored_field", "was not imported")                                    \
    X(MORE_FIELDS, LOSS, "more_ignored_fields", "has more unknown fields than can be listed")      \
    X(REPEATED, LOSS, "repeated_key",                                                              \
      "replaces the different value of an earlier row with the same key")                          \
    X(EXPIRED, NOTICE, "expired", "skipped because the key has already expired")                   \
    X(NULL_VALUE, LOSS, "null_value", "skipped because the value is null")                         \
    X(ZERO_TTL, LOSS, "zero_ttl", "a TTL of 0 was read as no expiry")                              \
    X(NOT_DATA, NOTICE, "not_data", "skipped as a title, a comment or a repeated header")          \
    X(LEASE, LOSS, "lease", "the key belongs to a lease or session, but would never expire")       \
    X(TOTAL_ROW, LOSS, "total_row", "the row was read as a key, but may be a spreadsheet's total") \
    X(JSON_VALUE, NOTICE, "json_value",                                                            \
      "the value is an object or array and was read as its JSON text")                             \
    X(BASE64_KEY, NOTICE, "base64_key", "both the key and the value were decoded from Base64")     \
    X(CONSUL, NOTICE, "consul",                                                                    \
      "read as Consul output, with the value in Base64, and without its indexes")                  \
    X(ETCD, NOTICE, "etcd",                                                                        \
      "read as etcd output, with key and value in Base64, and without its revisions")              \
    X(NO_VALUE, NOTICE, "no_value",                                                                \
      "the row has no value, which Consul and etcd use for an empty value")                        \
    X(PARTIAL, LOSS, "partial_listing",                                                            \
      "etcd returned only some of the keys; run it without --limit")                               \
    X(CELL_COUNT, NOTICE, "cell_count", "the row and the header have different numbers of cells")  \
    X(SPACES_REMOVED, NOTICE, "spaces_removed", "spaces around an unquoted cell were removed")     \
    X(SPACES_KEPT, NOTICE, "spaces_kept", "spaces around an unquoted cell were kept")              \
    X(GUARD_REMOVED, NOTICE, "apostrophe_removed",                                                 \
      "a leading apostrophe was removed as a formula guard")                                       \
    X(GUARD_KEPT, NOTICE, "apostrophe_kept",                                                       \
      "a leading apostrophe was kept; it may be a formula guard")                                  \
    X(QUOTES_REMOVED, NOTICE, "quotes_removed",                                                    \
      "the quotes around a tab-separated cell were removed")                                       \
    X(QUOTES_KEPT, NOTICE, "quotes_kept",                                                          \
      "the quotes were kept because text follows the closing one")                                 \
    X(BACKSLASH_KEPT, NOTICE, "backslash_kept",                                                    \
      "a backslash sequence such as \\n or \\N was not decoded")                                   \
    X(TOO_LARGE, LOSS, "too_large",                                                                \
      "skipped because its value or one of its elements exceeds 8 MiB")                            \
    X(LONG_KEY, LOSS, "long_key", "skipped because the key exceeds 64 KiB")                        \
    X(MODULE_VALUE, LOSS, "module_value", "skipped because its type belongs to a Redis module")    \
    X(ARRAY, LOSS, "array", "skipped because arrays are not supported")                            \
    X(PRODUCERS, LOSS, "stream_producers", "imported without the ids of its idempotent producers") \
    X(OTHER_DATABASE, LOSS, "other_database", "skipped because only one database is imported")     \
    X(MISSING_SLOTS, LOSS, "missing_slots",                                                        \
      "not imported because no Redis Cluster node serves them")                                    \
    X(UNKNOWN_SHARDS, LOSS, "unknown_shards",                                                      \
      "the server refused CLUSTER NODES; if it is part of a Redis Cluster, only its own shard "    \
      "was imported")                                                                              \
    X(NOT_EMPTY, NOTICE, "not_empty",                                                              \
      "it was not empty, so keys that Redis has deleted may remain; --replace deletes them")       \
    X(UNUSED_KEYSPACE, DIFFERENCE, "unused_keyspace",                                              \
      "it has keys, but its database is empty in the snapshot; if they are from a rehearsal, "     \
      "run 'brusio call FLUSHDB --keyspace NAME'")                                                 \
    X(MISSING, DIFFERENCE, "missing", "missing from Brusio")                                       \
    X(EXTRA, DIFFERENCE, "extra", "only in Brusio")                                                \
    X(DIFFERENT, DIFFERENCE, "different", "the type, value or expiry time differs")                \
    X(FUNCTION, DIFFERENCE, "function", "missing from Brusio, or different there")                 \
    X(REFUSED_FUNCTION, LOSS, "function",                                                          \
      "skipped because Brusio refused it; a library needs an unscoped token, and "                 \
      "'brusio call FUNCTION LOAD' shows other causes")                                            \
    X(EXTRA_FUNCTION, DIFFERENCE, "extra_function",                                                \
      "only in Brusio; if it is from a rehearsal, run 'brusio call FUNCTION DELETE NAME'")         \
    X(UNKNOWN_FUNCTIONS, LOSS, "unknown_functions",                                                \
      "the server refused FUNCTION DUMP, so its function libraries are unknown")                   \
    X(SCANNED, NOTICE, "scanned",                                                                  \
      "the server refused PSYNC and was read with SCAN, so the copy is consistent only if "        \
      "nothing wrote to it")                                                                       \
    X(COMMAND, NOTICE, "unsupported_command",                                                      \
      "the Redis server has run it, but Brusio does not have it")                                  \
    X(MAXMEMORY, NOTICE, "maxmemory",                                                              \
      "not copied; after the move, pass it to CONFIG SET in each database that needs a limit")     \
    X(DATABASES, NOTICE, "databases",                                                              \
      "not copied; to let clients select all of them, start the nodes with --redis-databases")     \
    X(USER_KEYS, LOSS, "user_keys",                                                                \
      "a token has one key prefix, so the user would get all keys with the prefix that its "       \
      "patterns have in common, which may be empty")                                               \
    X(USER_RULE, LOSS, "user_rule",                                                                \
      "no token can express this, so the user would lose what it allows")                          \
    X(UNSUPPORTED_USER, LOSS, "user", "no token can express this, so the user could not log in")   \
    X(TAKEN_USER, LOSS, "user",                                                                    \
      "a different token has its name; revoke that, or pass --replace if it is a password token")  \
    X(REFUSED_USER, LOSS, "user",                                                                  \
      "it could not log in, because a token needs the role admin, all members on release 0.8.0, "  \
      "and room among the 64 tokens")                                                              \
    X(DIFFERENT_USER, DIFFERENCE, "user",                                                          \
      "missing from Brusio, or different there; run 'brusio import --users --replace'")            \
    X(OMITTED_USER, NOTICE, "omitted_user",                                                        \
      "it has no equal token; if an application logs in with it, run 'brusio import --users "      \
      "--replace' as an administrator")                                                            \
    X(EXTRA_USER, NOTICE, "extra_user",                                                            \
      "only in Brusio; if it is from a rehearsal, run 'brusio tokens revoke NAME'")                \
    X(UNKNOWN_USERS, NOTICE, "unknown_users",                                                      \
      "the server refused ACL LIST, so its users were not imported; allow '+acl|list', or import " \
      "its ACL file")                                                                              \
    X(MODULE_DATA, NOTICE, "module_data", "skipped as the auxiliary data of a Redis module")       \
    X(TRUNCATED, NOTICE, "truncated", "skipped as an incomplete command or transaction")

enum key_warning_kind {
#define X(name, effect, code, message) KEY_WARNING_##name,
    KEY_WARNINGS(X)
#undef X
        KEY_WARNING_KINDS
};

enum { KEY_REPORT_FIELDS_MAX = 256, KEY_WARNING_FIELD_BYTES = 64 };

struct key_warning {
    enum key_warning_kind kind;
    // The field's name as valid UTF-8, possibly truncated; "" for a warning about a whole row.
    char field[KEY_WARNING_FIELD_BYTES];
    bool names_key;       // `field` holds a key instead of a field's name
    const char *keyspace; // borrowed; the keyspace of that key, or NULL if it is not stated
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

// Like key_report_key, but also names the key's keyspace, which must outlive the report.
void key_report_key_in(struct key_report *report, enum key_warning_kind kind, const char *keyspace,
                       struct slice key);

// Adds the warnings about a Redis snapshot that `from` has.
void key_report_merge(struct key_report *report, const struct key_report *from);

// Parses a list of codes such as "too_large,extra" into a set with one bit for each kind. Returns
// false if one is not the code of a loss or a difference.
bool key_warning_parse_differences(const char *codes, uint64_t *kinds);

enum key_warning_effect key_warning_effect(const struct key_warning *warning);

const char *key_warning_code(const struct key_warning *warning);

// Returns what a warning with `names_key` names, such as "key" or "keyspace".
const char *key_warning_noun(const struct key_warning *warning);

// Appends a sentence such as `line 2 and 4 more: the field "note" was not imported`.
void key_warning_append(struct buf *out, const struct key_report *report,
                        const struct key_warning *warning);

#endif
