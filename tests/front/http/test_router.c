// Paths as a table: the route of each, and what is left for its handler.

#include "app/annotations/http/annotation_routes.h"
#include "front/http/server/handlers.h"
#include "front/http/routes.h"
#include "testing.h"

TEST(test_router__finds_routes)
{
    static const struct {
        const char *path;
        exchange_handler *get; // NULL: no route
        const char *rest;
    } cases[] = {
        {"/nodes", handle_nodes, ""},
        {"/nodes/", NULL, NULL},
        {"/nodesx", NULL, NULL},
        {"/read/", handle_read, ""},
        {"/read/a/b", handle_read, "a/b"},
        {"/v1/keyspaces", handle_keyspaces, ""},
        {"/v1/keyspaces/", handle_keyspace, ""},
        {"/v1/keyspaces/a%2Fb", handle_keyspace, "a%2Fb"},
        {"/v1/keyspaces/a/b", handle_keyspace, "a/b"},
        {"/v1/keyspaces/a%2Fb/stability", handle_stability, "a%2Fb"},
        {"/v1/keyspaces/a%2Fstability", handle_keyspace, "a%2Fstability"},
        {"/v1/keyspaces/stability", handle_keyspace, "stability"},
        {"/v1/keyspaces//stability", handle_stability, ""},
        {"/v1/keyspaces/a/stability/", handle_keyspace, "a/stability/"},
        {"/v1/keyspaces/bundle/bundle", handle_bundle_export, "bundle"},
        {"/v1/kv/a%2Fb", handle_kv_list, "a%2Fb"},
        {"/v1/kv/a/b/c", handle_kv_get, "a/b/c"},
        {"/v1/peers", handle_peers, ""},
        {"/v1/peers/", NULL, NULL},
        {"/", handle_page, ""},
        {"/x", NULL, NULL},
        {"/page/", handle_page, ""},
        {"/page/links/note.js", handle_page, "links/note.js"},
        {"", NULL, NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct slice rest;
        const struct route *route = route_find(&annotation_routes, cases[i].path, &rest);
        if ((route == NULL) != (cases[i].get == NULL))
            fail_msg("%s", cases[i].path);
        if (route == NULL)
            continue;
        assert_ptr_equal(route->handlers[METHOD_GET], cases[i].get);
        assert_true(slice_equal(rest, slice_of_text(cases[i].rest)));
    }
}

TEST(test_router__finds_what_was_added)
{
    static const struct route item = {.path = "/v1/keyspaces/", .suffix = "/item"};
    static const struct routes added = {.items = &item, .count = 1};
    struct slice rest;
    assert_ptr_equal(route_find(&added, "/v1/keyspaces/a/item", &rest), &item);
    assert_true(slice_equal(rest, slice_of_text("a")));
    assert_ptr_equal(route_find(&added, "/v1/keyspaces/a", &rest)->handlers[METHOD_GET],
                     handle_keyspace);
    assert_ptr_equal(route_find(NULL, "/v1/keyspaces/a/item", &rest)->handlers[METHOD_GET],
                     handle_keyspace);
}

static bool ends_with(struct slice text, struct slice end)
{
    return text.length >= end.length &&
           memcmp(text.bytes + text.length - end.length, end.bytes, end.length) == 0;
}

// The invariants of the header: no path leads to two routes of a kind.
TEST(test_router__has_one_route_for_each_path)
{
    struct route routes[128];
    size_t count = server_routes.count + annotation_routes.count;
    assert_true(count <= sizeof routes / sizeof *routes);
    memcpy(routes, server_routes.items, server_routes.count * sizeof *routes);
    memcpy(routes + server_routes.count, annotation_routes.items,
           annotation_routes.count * sizeof *routes);
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < count; k++) {
            struct slice path = slice_of_text(routes[i].path);
            struct slice other = slice_of_text(routes[k].path);
            bool begins = other.length >= path.length &&
                          memcmp(other.bytes, path.bytes, path.length) == 0 &&
                          ((path.length > 1 && path.bytes[path.length - 1] == '/') ||
                           other.length == path.length);
            assert_false(begins && routes[i].ends_with_key && routes[k].suffix != NULL);
            if (i == k || !begins || routes[i].is_level != routes[k].is_level ||
                (routes[i].suffix == NULL) != (routes[k].suffix == NULL))
                continue;
            assert_non_null(routes[i].suffix);
            assert_false(
                ends_with(slice_of_text(routes[k].suffix), slice_of_text(routes[i].suffix)));
        }
    }
}
