#include "adapter/lua/string_table.h"

#include "base/check.h"
#include "base/hash.h"

#ifdef BRUSIO_STATIC_LUA

enum { LONG_STRING_BYTES_MIN = 32 };

// These structs describe the beginnings of three private structs of Lua 5.1, which has not changed
// since its last release in 2012.

struct string {
    struct string *next; // in its bucket
    unsigned char flags[3];
    unsigned hash;
    size_t length;
    char bytes[];
};

struct string_table {
    struct string **buckets;
    uint32_t count;
    int bucket_count; // a power of two
};

struct thread {
    void *next;
    unsigned char flags[3];
    void *stack_top;
    void *stack_base;
    struct string_table *strings; // the first field of the state that all threads share
};

// Both functions return the only string with these bytes, and create it if necessary. The linker's
// option --wrap defines the meaning of their symbols.
struct string *intern_in_lua(lua_State *lua, const char *bytes,
                             size_t length) __asm__("__real_luaS_newlstr");
struct string *string_table_intern(lua_State *lua, const char *bytes,
                                   size_t length) __asm__("__wrap_luaS_newlstr");

static struct string_table *table_of(lua_State *lua)
{
    return ((struct thread *)lua)->strings;
}

static struct string **bucket_of(const struct string_table *table, unsigned hash)
{
    return &table->buckets[hash & ((unsigned)table->bucket_count - 1)];
}

static struct string *find_string(const struct string_table *table, struct slice text,
                                  unsigned hash)
{
    struct string *string = *bucket_of(table, hash);
    while (string != NULL &&
           (string->hash != hash || !slice_equal(slice_of(string->bytes, string->length), text)))
        string = string->next;
    return string;
}

// The garbage collector may be about to free an existing string, unless Lua itself looks it up. Lua
// would search the wrong bucket, so it is given a table with one bucket. A successful lookup
// allocates nothing and cannot raise an error.
static struct string *keep_alive(lua_State *lua, struct string *string)
{
    struct string_table *table = table_of(lua);
    struct string_table whole = *table;
    *table = (struct string_table){.buckets = &string, .count = 1, .bucket_count = 1};
    struct string *found = intern_in_lua(lua, string->bytes, string->length);
    *table = whole;
    return found;
}

static void change_hash(const struct string_table *table, struct string *string, unsigned hash)
{
    struct string **link = bucket_of(table, string->hash);
    while (*link != string)
        link = &(*link)->next;
    *link = string->next;
    link = bucket_of(table, hash);
    string->hash = hash;
    string->next = *link;
    *link = string;
}

__attribute__((used)) struct string *string_table_intern(lua_State *lua, const char *bytes,
                                                         size_t length)
{
    if (length < LONG_STRING_BYTES_MIN)
        return intern_in_lua(lua, bytes, length);
    struct slice text = slice_of(bytes, length);
    unsigned hash = (unsigned)hash64(text, 0);
    struct string *string = find_string(table_of(lua), text, hash);
    if (string != NULL)
        return keep_alive(lua, string);
    string = intern_in_lua(lua, bytes, length);
    change_hash(table_of(lua), string, hash);
    return string;
}

void string_table_check(lua_State *lua)
{
    struct slice text = slice_of_text("a string that is too long for the hash function of Lua");
    lua_pushlstring(lua, (const char *)text.bytes, text.length);
    const struct string *string = find_string(table_of(lua), text, (unsigned)hash64(text, 0));
    CHECK(string != NULL && string->bytes == lua_tostring(lua, -1));
    lua_pop(lua, 1);
}

#else

void string_table_check(lua_State *lua)
{
    (void)lua;
}

#endif
