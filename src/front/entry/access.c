#include "front/entry/access.h"

#include "front/entry/token.h"

struct access access_of_root(void)
{
    return (struct access){.permit = {.role = ROLE_ADMIN}};
}

struct access access_of_anonymous(void)
{
    return (struct access){.permit = {.role = ROLE_WRITE, .has_scripts = true},
                           .is_anonymous = true};
}

struct access access_of_permit(const struct cluster_map *map, const struct permit *permit)
{
    return (struct access){.permit = *permit, .epoch = map->epoch};
}

enum err access_grant(const struct cluster_map *map, const struct permit *permit,
                      struct access *out)
{
    if (map->has_unreadable_successor)
        return ERR_VERSION;
    *out = access_of_permit(map, permit);
    return ERR_OK;
}

// Compares SHA-256 hashes in constant time, so that timing does not reveal a token's prefix.
static bool is_same_sum(const struct sha256 *a, const struct sha256 *b)
{
    return token_is(slice_of(a->bytes, SHA256_BYTES), slice_of(b->bytes, SHA256_BYTES));
}

static const struct permit *find_permit(const struct cluster_map *map, struct slice given)
{
    if (map->permit_count == 0 || given.length == 0)
        return NULL;
    struct sha256 sum = sha256_of(given);
    const struct permit *found = NULL;
    for (unsigned i = 0; i < map->permit_count; i++)
        if (is_same_sum(&sum, &map->permits[i].sum) && !map->permits[i].has_password)
            found = &map->permits[i];
    return found;
}

enum err access_find(struct slice given, struct slice root, const struct cluster_map *map,
                     struct access *out)
{
    struct slice start = slice_of_text(ACCESS_TOKEN_START);
    if (token_is(given, root)) {
        *out = access_of_root();
        return ERR_OK;
    }
    if (map == NULL)
        return slice_begins(given, start) ? ERR_UNAVAILABLE : ERR_DENIED;
    const struct permit *permit = find_permit(map, given);
    if (permit == NULL)
        return ERR_DENIED;
    return access_grant(map, permit, out);
}

enum err access_find_user(struct slice name, struct slice password, const struct cluster_map *map,
                          struct access *out)
{
    if (map == NULL)
        return ERR_UNAVAILABLE;
    struct sha256 sum = sha256_of(password);
    const struct permit *permit = cluster_map_permit_named(map, name);
    if (permit == NULL || !permit->has_password)
        return ERR_DENIED;
    bool matches = permit->accepts_any_password || is_same_sum(&sum, &permit->sum);
    for (unsigned i = 0; i < permit->more_sum_count; i++)
        matches |= is_same_sum(&sum, &permit->more_sums[i]);
    return matches ? access_grant(map, permit, out) : ERR_DENIED;
}

bool access_is_root(const struct access *access)
{
    return access->permit.role == ROLE_ADMIN && access->permit.name[0] == '\0';
}

bool access_is_valid(struct access *access, const struct cluster_map *map)
{
    if (access->permit.name[0] == '\0' || map == NULL)
        return true;
    if (map->has_unreadable_successor)
        return false;
    if (map->epoch == access->epoch)
        return true;
    const struct permit *permit = cluster_map_permit_named(map, slice_of_text(access->permit.name));
    if (permit == NULL || !permit_is_same(permit, &access->permit))
        return false;
    access->epoch = map->epoch;
    return true;
}

// Narrows a key listing to `prefix`, the key prefix to which the token is limited. Returns false if
// `prefix` and the listing's own prefix have no key in common.
static bool narrow_listing(struct slice prefix, struct request *request)
{
    if (slice_begins(request->list.prefix, prefix))
        return true;
    if (!slice_begins(prefix, request->list.prefix))
        return false;
    request->list.prefix = prefix;
    return true;
}

static bool has_key(const struct permit *permit, uint32_t keyspace, struct slice key)
{
    return permit_has_keyspace(permit, keyspace) && slice_begins(key, permit_prefix(permit));
}

static bool is_inside(const struct permit *permit, struct request *request)
{
    struct slice prefix = permit_prefix(permit);
    switch (request->kind) {
    case REQUEST_CHANGE:
        return request->change->kind == CHANGE_FAIL || request->change->kind == CHANGE_RECOVER;
    case REQUEST_KEEP:
    case REQUEST_KEPT:
    case REQUEST_CANCEL:
        return true;
    case REQUEST_POP_SEARCH: // its reply reaches no client
    case REQUEST_FEED:       // the handler of a watch restricts it to the token's key prefix
    case REQUEST_LOAD:       // the handlers of these five check their keys
    case REQUEST_CONDITIONAL:
    case REQUEST_COLLECTION_PAGE:
    case REQUEST_ENTRY_PAGE:
    case REQUEST_POP_SETTLEMENT:
    case REQUEST_RUN: // each key is checked against the token's prefix when the commands run
        return permit_has_keyspace(permit, request->keyspace);
    case REQUEST_READ:
    case REQUEST_PUT:
    case REQUEST_DELETE:
        return has_key(permit, request->keyspace, request->key);
    case REQUEST_LIST:
    case REQUEST_RANGE:
    case REQUEST_SCAN:
        return permit_has_keyspace(permit, request->keyspace) && narrow_listing(prefix, request);
    default:
        return permit_has_keyspace(permit, request->keyspace) && prefix.length == 0;
    }
}

const struct request *access_narrow(const struct access *access, const struct request *request,
                                    struct request *copy)
{
    if (!permit_is_limited(&access->permit))
        return request;
    *copy = *request;
    return is_inside(&access->permit, copy) ? copy : NULL;
}

bool access_has_key(const struct access *access, uint32_t keyspace, struct slice key)
{
    return has_key(&access->permit, keyspace, key);
}

bool access_has_all_of(const struct access *access, uint32_t keyspace)
{
    return permit_has_keyspace(&access->permit, keyspace) && access->permit.prefix_bytes == 0;
}

const char *access_name(const struct access *access)
{
    if (access->is_anonymous)
        return PERMIT_ANONYMOUS_NAME;
    return access->permit.name[0] == '\0' ? PERMIT_DEFAULT_NAME : access->permit.name;
}
