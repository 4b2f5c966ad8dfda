// Which handler a path and a method lead to.
//
// Invariants
//  1. No path that ends in / begins another one, unless one of the two has a suffix. The path / is
//     itself alone.
//     This holds across the server's routes and those that are added.
//  2. Each route that is not open names a role for what it changes.
//  3. No suffix ends another one. So at most one route with a suffix fits, and at most one without;
//     the one with a suffix goes first.
#ifndef BRUSIO_FRONT_HTTP_SERVER_ROUTER_H
#define BRUSIO_FRONT_HTTP_SERVER_ROUTER_H

#include "front/http/server/background_task.h"
#include "front/http/server/exchange.h"
#include "front/http/server/reporter.h"
#include "people/repair.h"

// How large the body of a PUT, POST or PATCH may be.
enum body_rule {
    BODY_NONE,     // there is no use for one
    BODY_FIELDS,   // a few JSON fields
    BODY_DOCUMENT, // JSON with texts of people
    BODY_RECORD,   // a key and a value in JSON, where a byte may take six characters
    BODY_VALUE,    // a value, raw
    BODY_ENTRIES,  // snapshot entries; one entry with the largest key and value fits
    BODY_COMMANDS, // Redis commands
    BODY_UPLOAD,   // any length; the handler is called for each piece (upload.h)
    BODY_RULE_COUNT
};

typedef void exchange_handler(struct exchange *exchange);

struct route {
    const char *path;   // one that ends in '/' matches what begins with it
    const char *suffix; // and what ends with this; NULL: whatever it ends with
    bool is_level;      // with no '/' between them
    bool ends_with_key; // a key can end in anything, so no route with a suffix shares the path
    enum body_rule body;
    bool open; // answers without a token
    // What a token must be good for: to change something, and to read, where not everybody may.
    enum role changer;
    enum role reader;
    // Of a token that counts for some keys only: all of this keyspace, or NULL for whatever the
    // handler asks the host for.
    const char *keyspace;
    bool personal;     // accepts personal tokens; all other routes refuse them
    bool omits_values; // it reads a keyspace or channel, but none of its values
    bool tells_all;    // it shows something of all keyspaces: no such token will do
    // Who finds it; for all others there is no such path. NULL: everybody.
    bool (*is_for)(const struct exchange *exchange);
    bool untagged;   // nothing there has an entity tag: changes under a condition are refused
    bool compressed; // its responses hold no credential, and may be compressed (compression.h)
    const char *allow;
    exchange_handler *handlers[METHOD_COUNT]; // NULL: not allowed
};

struct routes {
    const struct route *items;
    size_t count;
    const struct reporter *reporter;    // of the application; NULL: it has nothing to tell
    repair_name_reader *read_name;      // reads the application's display names; may be NULL
    const struct background_task *task; // may be NULL
};

#endif
