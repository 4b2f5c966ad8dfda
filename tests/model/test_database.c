#include "model/database.h"
#include "testing.h"

#include <stdio.h>

static struct cluster_map map;

static void add_strong(uint32_t id, const char *name)
{
    struct keyspace *keyspace = &map.keyspaces[map.keyspace_count++].keyspace;
    keyspace->id = id;
    (void)snprintf(keyspace->name, sizeof keyspace->name, "%s", name);
}

// Returns the keyspace id of a database, or -1.
static int64_t id_of(uint32_t number)
{
    uint32_t id = 0;
    return database_keyspace(&map, number, &id) ? (int64_t)id : -1;
}

static int64_t number_of(uint32_t id)
{
    uint32_t number = 0;
    return database_number(&map, id, &number) ? (int64_t)number : -1;
}

TEST(test_database__an_existing_id_takes_precedence_over_a_name)
{
    cluster_map_init(&map);
    add_strong(0, KEYSPACE_DEFAULT);
    add_strong(1, "sessions");
    add_strong(16, "db1");
    database_derive_numbers(&map);
    assert_int_equal(id_of(0), 0);
    assert_int_equal(id_of(1), 1);
    assert_int_equal(number_of(16), 16);
    assert_int_equal(database_count(&map), 17);
}

TEST(test_database__a_free_number_selects_the_keyspace_with_its_name)
{
    cluster_map_init(&map);
    add_strong(2, KEYSPACE_REGISTRY);
    add_strong(16, "db2");
    add_strong(17, "db3");
    map.optimistic[map.optimistic_count++] =
        (struct optimistic_keyspace){.id = 3, .is_family = true};
    database_derive_numbers(&map);
    assert_int_equal(id_of(2), 16);
    assert_int_equal(id_of(3), 17);
    assert_int_equal(id_of(17), -1);
    assert_int_equal(id_of(4), -1);
    assert_int_equal(number_of(17), 3);
    assert_int_equal(number_of(2), -1);
    assert_int_equal(database_count(&map), 16);
}

TEST(test_database__two_low_numbers_never_share_a_keyspace)
{
    cluster_map_init(&map);
    add_strong(1, "db3");
    database_derive_numbers(&map);
    assert_int_equal(id_of(3), -1);
    assert_int_equal(number_of(1), 1);
}

TEST(test_database__a_high_name_in_an_older_map_keeps_its_id_as_its_number)
{
    cluster_map_init(&map);
    add_strong(17, "db2");
    add_strong(19, "db17");
    database_derive_numbers(&map);
    assert_int_equal(id_of(17), -1);
    assert_int_equal(number_of(19), 19);
}

TEST(test_database__a_new_keyspace_gets_the_number_in_its_name_or_its_id)
{
    cluster_map_init(&map);
    map.level = LEVEL_0_8;
    add_strong(16, "orders");
    add_strong(17, "sessions");
    database_set_number(&map, 16, 3);
    database_set_number(&map, 17, 1030);
    assert_int_equal(database_default_number(&map, "db40", 1024), 40);
    assert_int_equal(database_default_number(&map, "db3", 1024), 1024);
    assert_int_equal(database_default_number(&map, "db040", 1025), 1025);
    assert_int_equal(database_default_number(&map, "db1024", 1026), 1026);
    assert_int_equal(database_default_number(&map, "carts", 1030), 1031);
    assert_int_equal(database_default_number(&map, "carts", 3), 1024);
    assert_true(database_numbers_are_unique(&map));
    database_set_number(&map, 17, 3);
    assert_false(database_numbers_are_unique(&map));
}
