// The geo commands that add or look up single members. A geo index is a sorted set whose scores are
// geohashes (redis_format/geo.h).
#include "core/command/families.h"
#include "core/command/geo_call.h"
#include "core/tree/sorted_set.h"

enum { PLACE_ARGUMENTS = 3 }; // longitude, latitude and member

// --- GEOADD

struct geo_addition {
    bool only_new;      // NX
    bool only_existing; // XX
    bool counts_updates;
    size_t first; // the position of the first longitude among the arguments
};

static bool *geo_option_at(struct call *call, size_t i, struct geo_addition *addition)
{
    return call_is(call, i, "nx")   ? &addition->only_new
           : call_is(call, i, "xx") ? &addition->only_existing
           : call_is(call, i, "ch") ? &addition->counts_updates
                                    : NULL;
}

static bool parse_geo_addition(struct call *call, struct geo_addition *out)
{
    struct geo_point point;
    bool *option;
    for (out->first = 2; (option = geo_option_at(call, out->first, out)) != NULL; out->first++)
        *option = true;
    size_t left = call_count(call) - out->first;
    if (left == 0 || left % PLACE_ARGUMENTS != 0 || (out->only_new && out->only_existing))
        return call_syntax_error(call);
    for (size_t i = out->first; i < call_count(call); i += PLACE_ARGUMENTS)
        if (!call_geo_point(call, i, &point))
            return false;
    return true;
}

static void geoadd(struct call *call)
{
    struct geo_addition addition = {0};
    struct collection set;
    struct geo_point point;
    int64_t added = 0;
    int64_t updated = 0;
    if (!parse_geo_addition(call, &addition) ||
        !call_open_collection(call, 1, VALUE_SORTED_SET, &set))
        return;
    for (size_t i = addition.first; i < call_count(call) && call_geo_point(call, i, &point);
         i += PLACE_ARGUMENTS) {
        struct slice member = call_argument(call, i + 2);
        uint64_t score = geo_encode(point);
        struct tree_cursor place;
        bool exists = sorted_set_locate(&set, member, &place);
        if (!exists && !addition.only_existing) {
            sorted_set_put(&set, &place, member, score);
            added++;
        } else if (exists && !addition.only_new && score != sorted_set_score(&place)) {
            sorted_set_put(&set, &place, member, score);
            updated++;
        }
    }
    close_and_notify(&set, added + updated > 0, EVENT_ZADD);
    writer_integer(call->out, added + (addition.counts_updates ? updated : 0));
}

// --- lookups

static void geodist(struct call *call)
{
    enum geo_unit unit = GEO_METERS;
    struct collection set;
    uint64_t from;
    uint64_t to;
    if (call_count(call) > 5) {
        call_syntax_error(call);
        return;
    }
    if ((call_count(call) == 5 && !call_geo_unit(call, 4, &unit)) ||
        !call_open_collection(call, 1, VALUE_SORTED_SET, &set))
        return;
    if (sorted_set_find(&set, call_argument(call, 2), &from) &&
        sorted_set_find(&set, call_argument(call, 3), &to))
        writer_geo_distance(call->out, geo_distance(geo_decode(from), geo_decode(to), unit));
    else
        writer_null(call->out);
    collection_close(&set);
}

static void reply_members(struct call *call, void (*write_found)(struct writer *, uint64_t score),
                          void (*write_absent)(struct writer *))
{
    struct collection set;
    uint64_t score;
    if (!call_open_collection(call, 1, VALUE_SORTED_SET, &set))
        return;
    writer_array(call->out, call_count(call) - 2);
    for (size_t i = 2; i < call_count(call); i++) {
        if (sorted_set_find(&set, call_argument(call, i), &score))
            write_found(call->out, score);
        else
            write_absent(call->out);
    }
    collection_close(&set);
}

static void write_hash(struct writer *out, uint64_t score)
{
    char text[GEO_HASH_TEXT_BYTES];
    geo_hash_text(score, text);
    writer_bytes(out, slice_of(text, sizeof text));
}

static void write_position(struct writer *out, uint64_t score)
{
    writer_geo_point(out, geo_decode(score));
}

static void geohash(struct call *call)
{
    reply_members(call, write_hash, writer_null);
}

static void geopos(struct call *call)
{
    reply_members(call, write_position, writer_null_array);
}

// clang-format off
const struct command geo_commands[] = {
    {"geoadd", geoadd, -5, WRITES | GROWS, {1, 1, 1},
     .syntax = "key [NX|XX] [CH] longitude latitude member [longitude latitude member ...]",
     .summary = "Add members to a geo index, or move them"},
    {"geodist", geodist, -4, READS, {1, 1, 1}, .syntax = "key member1 member2 [M|KM|FT|MI]",
     .summary = "Return the distance between two members of a geo index"},
    {"geohash", geohash, -2, READS, {1, 1, 1}, .syntax = "key [member ...]",
     .summary = "Return the positions of members as geohash strings"},
    {"geopos", geopos, -2, READS, {1, 1, 1}, .syntax = "key [member ...]",
     .summary = "Return the longitude and latitude of members"},
    {0},
};
// clang-format on
