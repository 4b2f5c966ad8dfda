#include "base/check.h"
#include "front/entry/access.h"
#include "testing.h"

#include <stdlib.h>

static const char own[] = "sesame";

// A map with a permit for keyspace 1, keys "app:...", and one without limits.
static void begin(struct cluster_map *map)
{
    cluster_map_init(map);
    map->epoch = 7;
    map->permit_count = 2;
    map->permits[0] = (struct permit){.name = "app",
                                      .role = ROLE_WRITE,
                                      .sum = sha256_of(slice_of_text("brusio_1")),
                                      .keyspace_count = 1,
                                      .keyspaces = {1},
                                      .prefix_bytes = 4,
                                      .prefix = "app:"};
    map->permits[1] = (struct permit){
        .name = "ann", .role = ROLE_READ, .sum = sha256_of(slice_of_text("brusio_2"))};
}

static enum err find(const struct cluster_map *map, const char *given, struct access *out)
{
    return access_find(slice_of_text(given), slice_of_text(own), map, out);
}

TEST(test_access__is_found_by_the_token)
{
    struct cluster_map *map = memory_new(sizeof *map);
    struct access access = {0};
    begin(map);
    assert_int_equal(find(map, "sesame", &access), ERR_OK);
    assert_int_equal(access.permit.role, ROLE_ADMIN);
    assert_string_equal(access_name(&access), "default");
    assert_int_equal(find(map, "brusio_2", &access), ERR_OK);
    assert_int_equal(access.permit.role, ROLE_READ);
    assert_string_equal(access_name(&access), "ann");
    static const char *const wrong[] = {"", "brusio_", "brusio_3", "brusio_12", "ann", "Sesame"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_equal(find(map, wrong[i], &access), ERR_DENIED);
    // Without a map nobody can say whose it is.
    assert_int_equal(find(NULL, "brusio_2", &access), ERR_UNAVAILABLE);
    assert_int_equal(find(NULL, "other", &access), ERR_DENIED);
    assert_int_equal(find(NULL, "sesame", &access), ERR_OK);
    free(map);
}

TEST(test_access__of_a_named_token_ends_when_revocations_cannot_be_read)
{
    struct cluster_map *map = memory_new(sizeof *map);
    struct access named, root;
    begin(map);
    assert_int_equal(find(map, "brusio_2", &named), ERR_OK);
    map->has_unreadable_successor = true;
    assert_false(access_is_valid(&named, map));
    assert_int_equal(find(map, "brusio_2", &named), ERR_VERSION);
    assert_int_equal(find(map, "sesame", &root), ERR_OK);
    assert_true(access_is_valid(&root, map));
    free(map);
}

TEST(test_access__ends_with_its_permit)
{
    struct cluster_map *map = memory_new(sizeof *map);
    struct access all = access_of_root();
    struct access access;
    begin(map);
    access = access_of_permit(map, &map->permits[1]);
    map->epoch++;
    assert_true(access_is_valid(&access, map));
    assert_int_equal(access.epoch, 8);
    // Another one of the same name.
    map->epoch++;
    map->permits[1].sum.bytes[0]++;
    assert_false(access_is_valid(&access, map));
    map->permit_count = 0;
    assert_false(access_is_valid(&access, map));
    assert_true(access_is_valid(&all, map));
    free(map);
}

static enum err ask(const struct access *access, struct request request)
{
    struct request room;
    return access_narrow(access, &request, &room) != NULL ? ERR_OK : ERR_FORBIDDEN;
}

TEST(test_access__is_bound_to_keyspaces_and_keys)
{
    struct cluster_map *map = memory_new(sizeof *map);
    struct access all = access_of_root();
    begin(map);
    struct access access = access_of_permit(map, &map->permits[0]);
    struct slice inside = slice_of_text("app:1");
    struct slice outside = slice_of_text("app");
    static const enum request_kind of_keys[] = {REQUEST_READ, REQUEST_PUT, REQUEST_DELETE};
    for (size_t i = 0; i < sizeof of_keys / sizeof *of_keys; i++) {
        struct request request = {.kind = of_keys[i], .keyspace = 1, .key = inside};
        assert_int_equal(ask(&access, request), ERR_OK);
        request.keyspace = 2;
        assert_int_equal(ask(&access, request), ERR_FORBIDDEN);
        assert_int_equal(ask(&all, request), ERR_OK);
        request.keyspace = 1;
        request.key = outside;
        assert_int_equal(ask(&access, request), ERR_FORBIDDEN);
    }
    static const enum request_kind of_all[] = {REQUEST_EXPORT, REQUEST_IMPORT, REQUEST_SUBSCRIBE,
                                               REQUEST_UNSUBSCRIBE, REQUEST_EXCHANGE};
    for (size_t i = 0; i < sizeof of_all / sizeof *of_all; i++)
        assert_int_equal(ask(&access, (struct request){.kind = of_all[i], .keyspace = 1}),
                         ERR_FORBIDDEN);
    struct change wish = {.kind = CHANGE_STRATEGY};
    struct request change = {.kind = REQUEST_CHANGE, .change = &wish};
    assert_int_equal(ask(&access, change), ERR_FORBIDDEN);
    wish.kind = CHANGE_FAIL;
    assert_int_equal(ask(&access, change), ERR_OK);
    free(map);
}

TEST(test_access__narrows_listings)
{
    static const struct {
        const char *wanted;
        const char *shown; // NULL: refused
    } cases[] = {{"", "app:"}, {"a", "app:"}, {"app:", "app:"}, {"app:7", "app:7"}, {"b", NULL}};
    struct cluster_map *map = memory_new(sizeof *map);
    begin(map);
    struct access access = access_of_permit(map, &map->permits[0]);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct request request = {
            .kind = REQUEST_LIST, .keyspace = 1, .list.prefix = slice_of_text(cases[i].wanted)};
        struct request room;
        const struct request *allowed = access_narrow(&access, &request, &room);
        assert_int_equal(allowed != NULL, cases[i].shown != NULL);
        if (allowed != NULL)
            assert_true(slice_equal(allowed->list.prefix, slice_of_text(cases[i].shown)));
    }
    free(map);
}
