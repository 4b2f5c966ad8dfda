// GEOSEARCH, GEOSEARCHSTORE and the older GEORADIUS commands, which find the members in an area.
#include "base/check.h"
#include "core/command/families.h"
#include "core/command/geo_call.h"
#include "core/tree/sorted_set.h"

#include <stdlib.h>

enum { MATCHES_FIRST = 64, RADIUS_OPTIONS_FIRST = 5 };

enum form { FORM_RADIUS, FORM_RADIUS_BY_MEMBER, FORM_SEARCH, FORM_SEARCH_STORE };
enum center { CENTER_NONE, CENTER_MEMBER, CENTER_POINT };
enum order { ORDER_NONE, ORDER_NEAREST_FIRST, ORDER_FARTHEST_FIRST };

struct match {
    struct slice member; // borrowed from the geo index
    uint64_t score;
    uint64_t distance;
    size_t position; // the order in which it was found, which breaks ties
};

struct search {
    struct call *call;
    enum form form;
    struct collection set;
    struct geo_area area;
    enum center center;
    bool has_shape;
    enum order order;
    int64_t count; // 0 if there is no limit
    bool takes_any;
    bool with_distance;
    bool with_hash;
    bool with_point;
    size_t destination; // the position of that key among the arguments, or 0
    bool stores_distance;
    struct match *matches;
    size_t match_count;
    size_t match_capacity;
};

// --- arguments

static bool parse_point(struct search *search, size_t i)
{
    search->center = CENTER_POINT;
    return call_geo_point(search->call, i, &search->area.center);
}

static bool parse_member(struct search *search, size_t i)
{
    uint64_t score;
    search->center = CENTER_MEMBER;
    if (!sorted_set_find(&search->set, call_argument(search->call, i), &score))
        return !search->set.key.exists ||
               call_error(search->call, "could not decode requested zset member");
    search->area.center = geo_decode(score);
    return true;
}

static bool parse_radius(struct search *search, size_t i)
{
    struct call *call = search->call;
    search->has_shape = true;
    if (!score_parse(call_argument(call, i), &search->area.radius))
        return call_error(call, "need numeric radius");
    if (search->area.radius < SCORE_ZERO)
        return call_error(call, "radius cannot be negative");
    return call_geo_unit(call, i + 1, &search->area.unit);
}

static bool parse_box(struct search *search, size_t i)
{
    struct call *call = search->call;
    struct geo_area *area = &search->area;
    search->has_shape = area->is_box = true;
    if (!score_parse(call_argument(call, i), &area->width))
        return call_error(call, "need numeric width");
    if (!score_parse(call_argument(call, i + 1), &area->height))
        return call_error(call, "need numeric height");
    if (area->width < SCORE_ZERO || area->height < SCORE_ZERO)
        return call_error(call, "height or width cannot be negative");
    return call_geo_unit(call, i + 2, &area->unit);
}

static bool parse_count(struct search *search, size_t i)
{
    return call_integer(search->call, i, &search->count) &&
           (search->count > 0 || call_error(search->call, "COUNT must be > 0"));
}

static bool parse_destination(struct search *search, size_t i)
{
    search->destination = i;
    search->stores_distance = call_is(search->call, i - 1, "storedist");
    return true;
}

static bool take_flag(struct search *search, size_t i)
{
    struct call *call = search->call;
    if (call_is(call, i, "withdist"))
        search->with_distance = true;
    else if (call_is(call, i, "withhash"))
        search->with_hash = true;
    else if (call_is(call, i, "withcoord"))
        search->with_point = true;
    else if (call_is(call, i, "any"))
        search->takes_any = true;
    else if (call_is(call, i, "asc"))
        search->order = ORDER_NEAREST_FIRST;
    else if (call_is(call, i, "desc"))
        search->order = ORDER_FARTHEST_FIRST;
    else if (search->form == FORM_SEARCH_STORE && call_is(call, i, "storedist"))
        search->stores_distance = true;
    else
        return false;
    return true;
}

// Parses an option that has values, and leaves `*i` at its last value.
static bool parse_geosearch_option(struct search *search, size_t *i)
{
    struct call *call = search->call;
    bool is_search = search->form >= FORM_SEARCH;
    bool may_store = !is_search && (call->command->flags & WRITES) != 0;
    const struct {
        const char *name;
        size_t values;
        bool is_allowed;
        bool (*parse)(struct search *search, size_t i);
    } options[] = {
        {"count", 1, true, parse_count},
        {"store", 1, may_store, parse_destination},
        {"storedist", 1, may_store, parse_destination},
        {"frommember", 1, is_search && search->center != CENTER_POINT, parse_member},
        {"fromlonlat", 2, is_search && search->center != CENTER_MEMBER, parse_point},
        {"byradius", 2, is_search && !search->area.is_box, parse_radius},
        {"bybox", 3, is_search && (!search->has_shape || search->area.is_box), parse_box},
    };
    size_t name = *i;
    for (size_t k = 0; k < sizeof options / sizeof *options; k++) {
        *i = name + options[k].values;
        if (options[k].is_allowed && *i < call_count(call) && call_is(call, name, options[k].name))
            return options[k].parse(search, name + 1);
    }
    return call_syntax_error(call);
}

static bool refuse_incomplete(struct call *call, const char *choice)
{
    struct slice name = call_argument(call, 0);
    writer_error(call->out, "ERR exactly one of %s can be specified for %.*s", choice,
                 (int)name.length, (const char *)name.bytes);
    return false;
}

static bool check_options(const struct search *search)
{
    struct call *call = search->call;
    if (search->destination != 0 &&
        (search->with_distance || search->with_hash || search->with_point)) {
        writer_error(
            call->out, "ERR %s is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
            search->form == FORM_SEARCH_STORE ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
        return false;
    }
    if (search->form >= FORM_SEARCH && search->center == CENTER_NONE)
        return refuse_incomplete(call, "FROMMEMBER or FROMLONLAT");
    if (search->form >= FORM_SEARCH && !search->has_shape)
        return refuse_incomplete(call, "BYRADIUS and BYBOX");
    return !search->takes_any || search->count > 0 ||
           call_error(call, "the ANY argument requires COUNT argument");
}

static bool parse(struct search *search)
{
    static const size_t first_options[] = {[FORM_RADIUS] = RADIUS_OPTIONS_FIRST + 1,
                                           [FORM_RADIUS_BY_MEMBER] = RADIUS_OPTIONS_FIRST,
                                           [FORM_SEARCH] = 2,
                                           [FORM_SEARCH_STORE] = 3};
    if (search->form == FORM_RADIUS && !(parse_point(search, 2) && parse_radius(search, 4)))
        return false;
    // Redis does not check the radius if the key does not exist.
    if (search->form == FORM_RADIUS_BY_MEMBER && search->set.key.exists &&
        !(parse_member(search, 2) && parse_radius(search, 3)))
        return false;
    for (size_t i = first_options[search->form]; i < call_count(search->call); i++)
        if (!take_flag(search, i) && !parse_geosearch_option(search, &i))
            return false;
    return check_options(search);
}

// --- searching

static bool has_enough(const struct search *search)
{
    return search->takes_any && search->match_count == (uint64_t)search->count;
}

static void add_match(struct search *search, struct match match)
{
    if (search->match_count == search->match_capacity) {
        search->match_capacity = 2 * search->match_capacity + MATCHES_FIRST;
        search->matches = memory_resize(search->matches, search->match_capacity * sizeof match);
    }
    match.position = search->match_count;
    search->matches[search->match_count++] = match;
}

static void search_range(struct search *search, struct geo_range range)
{
    uint64_t rank = sorted_set_count_below(&search->set, range.first, slice_of(NULL, 0));
    struct tree_cursor at;
    for (bool has_more = tree_at(sorted_set_tree(&search->set), rank, &at);
         has_more && !has_enough(search); has_more = tree_next(&at)) {
        struct match match = {.member = sorted_set_member(&at), .score = sorted_set_score(&at)};
        if (match.score >= range.end)
            return;
        if (geo_area_contains(&search->area, geo_decode(match.score), &match.distance))
            add_match(search, match);
    }
}

static int compare_matches(const struct match *a, const struct match *b, int direction)
{
    if (a->distance != b->distance)
        return a->distance > b->distance ? direction : -direction;
    return (a->position > b->position) - (a->position < b->position);
}

static int nearest_first(const void *left, const void *right)
{
    return compare_matches(left, right, 1);
}

static int farthest_first(const void *left, const void *right)
{
    return compare_matches(left, right, -1);
}

static void find_matches(struct search *search)
{
    struct geo_range ranges[GEO_RANGES_MAX];
    size_t range_count = geo_area_ranges(&search->area, ranges);
    for (size_t i = 0; i < range_count; i++)
        search_range(search, ranges[i]);
    bool is_sorted = search->order != ORDER_NONE || (search->count > 0 && !search->takes_any);
    if (is_sorted && search->match_count > 1)
        progress_sort(search->call->txn->setting.progress, search->matches, search->match_count,
                      sizeof *search->matches,
                      search->order == ORDER_FARTHEST_FIRST ? farthest_first : nearest_first);
    if (search->count > 0 && search->match_count > (uint64_t)search->count)
        search->match_count = (size_t)search->count;
}

// --- results

static void reply_matches(const struct search *search)
{
    struct writer *out = search->call->out;
    size_t details = (size_t)search->with_distance + search->with_hash + search->with_point;
    writer_array(out, search->match_count);
    for (size_t i = 0; i < search->match_count; i++) {
        const struct match *match = &search->matches[i];
        if (details > 0)
            writer_array(out, 1 + details);
        writer_bytes(out, match->member);
        if (search->with_distance)
            writer_geo_distance(out, match->distance);
        if (search->with_hash)
            writer_integer(out, (int64_t)geo_hash(match->score));
        if (search->with_point)
            writer_geo_point(out, geo_decode(match->score));
    }
}

static void store_matches(const struct search *search)
{
    struct call *call = search->call;
    struct collection set;
    collection_open_new(call->txn, call_argument(call, search->destination), VALUE_SORTED_SET,
                        &set);
    struct scored_member *members = memory_new((search->match_count + 1) * sizeof *members);
    for (size_t i = 0; i < search->match_count; i++) {
        const struct match *match = &search->matches[i];
        members[i] = (struct scored_member){match->member, search->stores_distance ? match->distance
                                                                                   : match->score};
    }
    sorted_set_sort(call->txn, members, search->match_count);
    sorted_set_fill(&set, members, search->match_count);
    free(members);
    call_finish_store(call, &set,
                      search->form == FORM_SEARCH_STORE ? EVENT_GEOSEARCHSTORE
                                                        : EVENT_GEORADIUSSTORE);
}

static void run_search(struct call *call, enum form form)
{
    struct search search = {.call = call, .form = form, .destination = form == FORM_SEARCH_STORE};
    if (!call_open_collection(call, 1 + search.destination, VALUE_SORTED_SET, &search.set))
        return;
    if (parse(&search)) {
        if (search.set.key.exists)
            find_matches(&search);
        (search.destination != 0 ? store_matches : reply_matches)(&search);
    }
    collection_close(&search.set);
    free(search.matches);
}

static void georadius(struct call *call)
{
    run_search(call, FORM_RADIUS);
}

static void georadiusbymember(struct call *call)
{
    run_search(call, FORM_RADIUS_BY_MEMBER);
}

static void geosearch(struct call *call)
{
    run_search(call, FORM_SEARCH);
}

static void geosearchstore(struct call *call)
{
    run_search(call, FORM_SEARCH_STORE);
}

// The last STORE or STOREDIST option names the destination.
static struct key_range find_destination(struct arguments arguments)
{
    int found = 0;
    for (size_t i = RADIUS_OPTIONS_FIRST; i + 1 < arguments.count; i++)
        if (argument_is(arguments.items[i], "store") ||
            argument_is(arguments.items[i], "storedist"))
            found = (int)++i;
    return (struct key_range){found, found, 1};
}

#define SELECTION " [COUNT count [ANY]] [ASC|DESC]"
#define DETAILS " [WITHCOORD] [WITHDIST] [WITHHASH]"
#define RADIUS "radius M|KM|FT|MI" DETAILS SELECTION
#define STORE " [STORE key|STOREDIST key]"
#define AREA                                                                                       \
    "FROMMEMBER member|FROMLONLAT longitude latitude BYRADIUS radius|BYBOX width height "          \
    "M|KM|FT|MI" SELECTION

// clang-format off
const struct command geo_search_commands[] = {
    {"georadius", georadius, -6, WRITES | GROWS, {1, 1, 1}, .more_keys = find_destination,
     .syntax = "key longitude latitude " RADIUS STORE,
     .summary = "Return or store the members within a distance of a point"},
    {"georadius_ro", georadius, -6, READS, {1, 1, 1}, .syntax = "key longitude latitude " RADIUS,
     .summary = "Return the members within a distance of a point"},
    {"georadiusbymember", georadiusbymember, -5, WRITES | GROWS, {1, 1, 1},
     .more_keys = find_destination, .syntax = "key member " RADIUS STORE,
     .summary = "Return or store the members within a distance of a member"},
    {"georadiusbymember_ro", georadiusbymember, -5, READS, {1, 1, 1},
     .syntax = "key member " RADIUS,
     .summary = "Return the members within a distance of a member"},
    {"geosearch", geosearch, -7, READS, {1, 1, 1}, .syntax = "key " AREA DETAILS,
     .summary = "Return the members in a circle or a box"},
    {"geosearchstore", geosearchstore, -8, WRITES | GROWS, {1, 2, 1},
     .syntax = "destination source " AREA " [STOREDIST]",
     .summary = "Store the members in a circle or a box in a key"},
    {0},
};
// clang-format on
