#include "front/http/routes.h"

#include "front/http/server/handlers.h"

static const struct route own[] = {
    {.path = "/",
     .open = true,
     .is_for = page_is_wanted,
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_page, [METHOD_HEAD] = handle_page}},
    {.path = "/page/",
     .open = true,
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_page, [METHOD_HEAD] = handle_page}},
    {.path = "/write",
     .changer = ROLE_WRITE,
     .body = BODY_RECORD,
     .allow = "POST",
     .handlers = {[METHOD_POST] = handle_write}},
    {.path = "/read/",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_read, [METHOD_HEAD] = handle_read}},
    {.path = "/delete/",
     .changer = ROLE_WRITE,
     .allow = "DELETE",
     .handlers = {[METHOD_DELETE] = handle_delete}},
    {.path = "/fail/",
     .changer = ROLE_DRILL,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "POST",
     .handlers = {[METHOD_POST] = handle_fail}},
    {.path = "/recover/",
     .changer = ROLE_DRILL,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "POST",
     .handlers = {[METHOD_POST] = handle_recover}},
    {.path = "/nodes",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_nodes, [METHOD_HEAD] = handle_nodes}},
    {.path = "/set_replication_strategy",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "POST",
     .handlers = {[METHOD_POST] = handle_set_strategy}},
    {.path = "/nodes_for_key/",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_nodes_for_key, [METHOD_HEAD] = handle_nodes_for_key}},
    {.path = "/v1/kv/",
     .is_level = true,
     .changer = ROLE_WRITE,
     .body = BODY_ENTRIES,
     .allow = "GET, HEAD, POST",
     .handlers = {[METHOD_GET] = handle_kv_list,
                  [METHOD_HEAD] = handle_kv_list,
                  [METHOD_POST] = handle_kv_post}},
    {.path = "/v1/kv/",
     .changer = ROLE_WRITE,
     .body = BODY_VALUE,
     .allow = "GET, HEAD, PUT, DELETE",
     .handlers = {[METHOD_GET] = handle_kv_get,
                  [METHOD_HEAD] = handle_kv_get,
                  [METHOD_PUT] = handle_kv_put,
                  [METHOD_DELETE] = handle_kv_delete}},
    {.path = "/v1/values/", .allow = "GET", .handlers = {[METHOD_GET] = handle_values}},
    {.path = "/v1/nodes",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_v1_nodes, [METHOD_HEAD] = handle_v1_nodes}},
    {.path = "/v1/nodes/",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .allow = "DELETE",
     .handlers = {[METHOD_DELETE] = handle_v1_node_remove}},
    {.path = "/v1/cluster",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_cluster, [METHOD_HEAD] = handle_cluster}},
    {.path = "/v1/cluster/events",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_cluster_events, [METHOD_HEAD] = handle_cluster_events}},
    {.path = "/v1/cluster/plan",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_cluster_plan, [METHOD_HEAD] = handle_cluster_plan}},
    {.path = "/v1/history",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_history, [METHOD_HEAD] = handle_history}},
    {.path = "/v1/events",
     .personal = true,
     .allow = "GET",
     .handlers = {[METHOD_GET] = handle_events}},
    {.path = "/v1/watch/", .allow = "GET", .handlers = {[METHOD_GET] = handle_watch}},
    {.path = "/v1/lease",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "GET, HEAD, PUT",
     .handlers = {[METHOD_GET] = handle_lease,
                  [METHOD_HEAD] = handle_lease,
                  [METHOD_PUT] = handle_lease_change}},
    {.path = "/v1/counters",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "GET, HEAD, POST",
     .handlers = {[METHOD_GET] = handle_counters,
                  [METHOD_HEAD] = handle_counters,
                  [METHOD_POST] = handle_counters_raise}},
    {.path = "/v1/keyspaces",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "GET, HEAD, POST",
     .handlers = {[METHOD_GET] = handle_keyspaces,
                  [METHOD_HEAD] = handle_keyspaces,
                  [METHOD_POST] = handle_keyspace_create}},
    {.path = "/v1/keyspaces/",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "GET, HEAD, PATCH, DELETE",
     .handlers = {[METHOD_GET] = handle_keyspace,
                  [METHOD_HEAD] = handle_keyspace,
                  [METHOD_PATCH] = handle_keyspace_change,
                  [METHOD_DELETE] = handle_keyspace_delete}},
    {.path = "/v1/keyspaces/",
     .suffix = "/stability",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_stability, [METHOD_HEAD] = handle_stability}},
    {.path = "/v1/keyspaces/",
     .suffix = "/subscription",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .allow = "POST, DELETE",
     .handlers = {[METHOD_POST] = handle_subscribe, [METHOD_DELETE] = handle_unsubscribe}},
    {.path = "/v1/keyspaces/",
     .suffix = "/exchange",
     .changer = ROLE_WRITE,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "POST",
     .handlers = {[METHOD_POST] = handle_exchange}},
    {.path = "/v1/keyspaces/",
     .suffix = "/bundle",
     .changer = ROLE_WRITE,
     .untagged = true,
     .body = BODY_UPLOAD,
     .allow = "GET, HEAD, POST",
     .handlers = {[METHOD_GET] = handle_bundle_export,
                  [METHOD_HEAD] = handle_bundle_export,
                  [METHOD_POST] = handle_bundle_import}},
    {.path = "/v1/tokens",
     .changer = ROLE_ADMIN,
     .reader = ROLE_ADMIN,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "GET, HEAD, POST",
     .handlers = {[METHOD_GET] = handle_tokens,
                  [METHOD_HEAD] = handle_tokens,
                  [METHOD_POST] = handle_token_make}},
    {.path = "/v1/tokens/",
     .changer = ROLE_ADMIN,
     .untagged = true,
     .allow = "DELETE",
     .handlers = {[METHOD_DELETE] = handle_token_revoke}},
    {.path = "/v1/snapshots",
     .changer = ROLE_ADMIN,
     .tells_all = true,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "POST",
     .handlers = {[METHOD_POST] = handle_snapshot_begin}},
    {.path = "/v1/snapshots/",
     .changer = ROLE_ADMIN,
     .reader = ROLE_ADMIN,
     .tells_all = true,
     .untagged = true,
     .allow = "GET, DELETE",
     .handlers = {[METHOD_GET] = handle_snapshot_read, [METHOD_DELETE] = handle_snapshot_end}},
    {.path = "/v1/hold",
     .changer = ROLE_ADMIN,
     .tells_all = true,
     .untagged = true,
     .allow = "POST, DELETE",
     .handlers = {[METHOD_POST] = handle_hold, [METHOD_DELETE] = handle_hold_end}},
    {.path = "/v1/session",
     .open = true,
     .untagged = true,
     .body = BODY_FIELDS,
     .allow = "GET, HEAD, POST, DELETE",
     .handlers = {[METHOD_GET] = handle_session,
                  [METHOD_HEAD] = handle_session,
                  [METHOD_POST] = handle_session_begin,
                  [METHOD_DELETE] = handle_session_end}},
    {.path = "/v1/peers",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_peers, [METHOD_HEAD] = handle_peers}},
    {.path = "/livez",
     .open = true,
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_livez, [METHOD_HEAD] = handle_livez}},
    {.path = "/readyz",
     .open = true,
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_readyz, [METHOD_HEAD] = handle_readyz}},
    {.path = "/metrics",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_metrics, [METHOD_HEAD] = handle_metrics}},
    {.path = "/openapi.json",
     .allow = "GET, HEAD",
     .handlers = {[METHOD_GET] = handle_openapi, [METHOD_HEAD] = handle_openapi}},
};

const struct routes server_routes = {.items = own, .count = sizeof own / sizeof *own};

// How much of `text` the path takes; 0 when it does not begin it. Each request is held against all
// paths, so this costs less than to ask how long each is.
static size_t taken_by(const char *path, const char *text)
{
    size_t length = 0;
    while (path[length] != '\0' && path[length] == text[length])
        length++;
    return path[length] == '\0' ? length : 0;
}

// Whether the route's path and suffix fit; then `rest` is what stands between them.
static bool fits(const struct route *route, const char *text, struct slice *rest)
{
    size_t start = taken_by(route->path, text);
    if (start == 0)
        return false;
    struct slice between = slice_of_text(text + start);
    struct slice end = slice_of_text(route->suffix == NULL ? "" : route->suffix);
    if (between.length < end.length ||
        memcmp(between.bytes + between.length - end.length, end.bytes, end.length) != 0)
        return false;
    *rest = slice_of(between.bytes, between.length - end.length);
    if (route->is_level && memchr(rest->bytes, '/', rest->length) != NULL)
        return false;
    return rest->length == 0 || (start > 1 && text[start - 1] == '/');
}

const struct route *route_find(const struct routes *added, const char *path, struct slice *rest)
{
    const struct routes *const lists[] = {&server_routes, added};
    const struct route *found = NULL;
    struct slice between;
    for (size_t list = 0; list < sizeof lists / sizeof *lists && lists[list] != NULL; list++) {
        for (size_t i = 0; i < lists[list]->count; i++) {
            const struct route *route = &lists[list]->items[i];
            if ((found != NULL && route->suffix == NULL) || !fits(route, path, &between))
                continue;
            found = route;
            *rest = between;
        }
    }
    return found;
}
