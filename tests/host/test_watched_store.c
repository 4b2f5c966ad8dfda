#include "host/watched_store.h"
#include "testing.h"

// A store whose reads end as the test says.
struct failing {
    enum err next;
    unsigned gets;
    unsigned scans;
};

static enum err get(void *self, enum store_table table, struct slice key, struct slice *out,
                    const struct store_mode *mode)
{
    struct failing *failing = self;
    (void)table;
    (void)mode;
    *out = key;
    failing->gets++;
    return failing->next;
}

static enum err scan(void *self, enum store_table table, struct slice first, struct slice end,
                     store_visit *visit, void *context, const struct store_mode *mode)
{
    struct failing *failing = self;
    (void)table;
    (void)first;
    (void)end;
    (void)visit;
    (void)context;
    (void)mode;
    failing->scans++;
    return failing->next;
}

static enum store_room room(void *self)
{
    (void)self;
    return STORE_ROOM_LOW;
}

TEST(test_watched_store__keeps_the_first_error_of_a_read)
{
    static const struct store_ops ops = {.get = get, .scan = scan, .room = room};
    struct failing failing = {.next = ERR_OK};
    struct watched_store watched = {.inner = {.ops = &ops, .self = &failing}};
    struct store port = watched_store_port(&watched);
    struct slice key = slice_of_text("key");
    struct slice out;
    assert_int_equal(port.ops->get(port.self, STORE_RECORDS, key, &out, STORE_PLAIN), ERR_OK);
    assert_true(slice_equal(out, key));
    failing.next = ERR_NOT_FOUND;
    assert_int_equal(port.ops->get(port.self, STORE_RECORDS, key, &out, STORE_PLAIN),
                     ERR_NOT_FOUND);
    assert_int_equal(watched.error, ERR_OK);
    failing.next = ERR_CORRUPT;
    assert_int_equal(port.ops->scan(port.self, STORE_META, key, key, NULL, NULL, STORE_PLAIN),
                     ERR_CORRUPT);
    failing.next = ERR_IO;
    assert_int_equal(port.ops->get(port.self, STORE_RECORDS, key, &out, STORE_PLAIN), ERR_IO);
    assert_int_equal(watched.error, ERR_CORRUPT);
    assert_int_equal(failing.gets, 3);
    assert_int_equal(failing.scans, 1);
    assert_int_equal(port.ops->room(port.self), STORE_ROOM_LOW);
}
