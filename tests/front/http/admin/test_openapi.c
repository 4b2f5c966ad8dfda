#include "app/annotations/http/annotation_routes.h"
#include "front/http/server/handlers.h"
#include "front/http/routes.h"
#include "http_testbed.h"
#include "testing.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

static json_t *embedded(void)
{
    json_t *json = json_loads(openapi_text, JSON_REJECT_DUPLICATES, NULL);
    assert_non_null(json);
    return json;
}

// The methods of an OpenAPI path, as the router's bits.
static unsigned documented(json_t *item)
{
    static const char *const names[METHOD_COUNT] = {
        [METHOD_GET] = "get",   [METHOD_HEAD] = "head",   [METHOD_PUT] = "put",
        [METHOD_POST] = "post", [METHOD_PATCH] = "patch", [METHOD_DELETE] = "delete"};
    unsigned methods = 0;
    for (int i = 0; i < METHOD_COUNT; i++)
        methods |= (json_object_get(item, names[i]) != NULL ? 1u : 0u) << i;
    return methods;
}

// The role that the document names for a method is the one that the router wants.
static void expect_roles(const struct route *route, json_t *item)
{
    const char *name;
    json_t *operation;
    json_object_foreach(item, name, operation)
    {
        enum role role = strcmp(name, "get") == 0 ? route->reader : route->changer;
        const char *told = json_string_value(json_object_get(operation, "x-role"));
        // What all methods of a path share stands beside them.
        if (!json_is_object(operation))
            continue;
        assert_string_equal(told == NULL ? "none" : told, role_name(role));
    }
}

// Every path of the document leads to a route that has its methods, and every route is in the
// document.
TEST(test_openapi__names_every_route)
{
    const struct routes *const lists[] = {&server_routes, &annotation_routes};
    unsigned found[2][128] = {0};
    assert_true(server_routes.count <= 128 && annotation_routes.count <= 128);
    json_t *json = embedded();
    const char *name;
    json_t *item;
    json_object_foreach(json_object_get(json, "paths"), name, item)
    {
        struct slice rest;
        const struct route *route = route_find(&annotation_routes, name, &rest);
        assert_non_null(route);
        expect_roles(route, item);
        for (int list = 0; list < 2; list++) {
            for (size_t i = 0; i < lists[list]->count; i++)
                found[list][i] |= route == &lists[list]->items[i] ? documented(item) : 0;
        }
    }
    for (int list = 0; list < 2; list++) {
        for (size_t i = 0; i < lists[list]->count; i++) {
            unsigned methods = 0;
            for (int m = 0; m < METHOD_COUNT; m++)
                methods |= (m != METHOD_HEAD && lists[list]->items[i].handlers[m] != NULL ? 1u : 0u)
                           << m;
            assert_int_equal(found[list][i], methods);
        }
    }
    json_decref(json);
}

static void expect_references(json_t *root, json_t *json)
{
    json_t *item;
    const char *name;
    size_t index;
    json_object_foreach(json, name, item)
    {
        if (strcmp(name, "$ref") == 0) {
            char path[256];
            snprintf(path, sizeof path, "%s", json_string_value(item) + 2);
            json_t *at = root;
            char *rest = NULL;
            for (char *part = strtok_r(path, "/", &rest); part != NULL;
                 part = strtok_r(NULL, "/", &rest))
                at = json_object_get(at, part);
            assert_non_null(at);
        }
        expect_references(root, item);
    }
    json_array_foreach(json, index, item) expect_references(root, item);
}

TEST(test_openapi__holds_what_it_refers_to)
{
    json_t *json = embedded();
    expect_references(json, json);
    json_decref(json);
}

// Client generators name their functions after the ids.
TEST(test_openapi__has_a_server_and_unique_operation_ids)
{
    json_t *json = embedded();
    json_t *ids = json_object();
    const char *path;
    const char *method;
    json_t *item;
    json_t *operation;
    assert_true(json_array_size(json_object_get(json, "servers")) > 0);
    json_object_foreach(json_object_get(json, "paths"), path, item)
    {
        json_object_foreach(item, method, operation)
        {
            if (!json_is_object(operation))
                continue;
            const char *id = json_string_value(json_object_get(operation, "operationId"));
            if (id == NULL || json_object_get(ids, id) != NULL)
                fail_msg("%s %s needs a unique operationId", method, path);
            assert_int_equal(json_object_set(ids, id, json_true()), 0);
        }
    }
    json_decref(ids);
    json_decref(json);
}

TEST(test_openapi__is_served)
{
    struct testbed t;
    testbed_open(&t);
    assert_int_equal(testbed_ask(&t, "GET /openapi.json", "", NULL), 200);
    assert_string_equal(t.body, openapi_text);
    testbed_close(&t);
}
