#include "redis_format/rdb_target.h"

#include "base/text.h"
#include "redis_format/rdb.h"

#include <stdlib.h>

enum { RELEASE_PARTS = 3, RELEASE_PART_MAX = 999, RELEASE_CURRENT = RELEASE_PART_MAX * 1000 };

// The releases in which the format changed, each as 1000 * major + minor, the latest first.
static const struct format_change {
    enum rdb_dialect dialect;
    unsigned long release;
    uint64_t version;
    enum listpack_links links;
} format_changes[] = {{RDB_DIALECT_REDIS, 8008, RDB_VERSION_REDIS_7_4, LISTPACK_LINKS_SHORT},
                      {RDB_DIALECT_REDIS, 7004, RDB_VERSION_REDIS_7_4, LISTPACK_LINKS_LONG},
                      {RDB_DIALECT_REDIS, 7002, RDB_VERSION_REDIS_7_2, LISTPACK_LINKS_LONG},
                      {RDB_DIALECT_REDIS, 7000, RDB_VERSION_REDIS_7, LISTPACK_LINKS_LONG},
                      {RDB_DIALECT_REDIS, 5000, RDB_VERSION_REDIS_5, LISTPACK_LINKS_LONG},
                      {RDB_DIALECT_VALKEY, 9001, RDB_VERSION_VALKEY_9, LISTPACK_LINKS_SHORT},
                      {RDB_DIALECT_VALKEY, 9000, RDB_VERSION_VALKEY_9, LISTPACK_LINKS_LONG},
                      {RDB_DIALECT_VALKEY, 7000, RDB_VERSION_REDIS_7_2, LISTPACK_LINKS_LONG}};

// Reads "-MAJOR[.MINOR[.PATCH]]" as far as it is valid, and returns the rest of the text.
static const char *read_release(const char *text, unsigned long *release)
{
    unsigned long parts[RELEASE_PARTS] = {0};
    for (size_t i = 0;
         i < RELEASE_PARTS && text[0] == (i == 0 ? '-' : '.') && text_is_digit((uint8_t)text[1]);
         i++) {
        char *end;
        parts[i] = strtoul(text + 1, &end, 10);
        if (parts[i] > RELEASE_PART_MAX)
            break;
        text = end;
    }
    *release = parts[0] * 1000 + parts[1];
    return text;
}

bool rdb_target_parse(const char *text, struct rdb_target *out)
{
    bool is_valkey = slice_begins(slice_of_text(text), slice_of_text("valkey"));
    unsigned long release = RELEASE_CURRENT;
    if (strlen(text) >= RDB_TARGET_TEXT_BYTES ||
        (!is_valkey && !slice_begins(slice_of_text(text), slice_of_text("redis"))))
        return false;
    text += strlen(is_valkey ? "valkey" : "redis");
    *out = (struct rdb_target){.dialect = is_valkey ? RDB_DIALECT_VALKEY : RDB_DIALECT_REDIS,
                               .names_release = text[0] == '-'};
    if (out->names_release)
        text = read_release(text, &release);
    out->accepts_any = text[0] == '+';
    for (size_t i = 0; i < sizeof format_changes / sizeof *format_changes; i++) {
        if (format_changes[i].dialect != out->dialect || format_changes[i].release > release)
            continue;
        out->version_max = format_changes[i].version;
        out->links = format_changes[i].links;
        return text[out->accepts_any] == '\0';
    }
    return false;
}
