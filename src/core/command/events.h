// Keyspace events, with Redis' names and classes. Commands attach them to keys with key_notify.
//
// The codes are sent between nodes, so new events must be added at the end.
#ifndef BRUSIO_CORE_COMMAND_EVENTS_H
#define BRUSIO_CORE_COMMAND_EVENTS_H

#include "core/txn/keys.h"

// Each row has an event's identifier, its name and its class. The class is the letter that enables
// the event in the setting notify-keyspace-events.
#define EVENT_TABLE(X)                                                                             \
    X(DEL, "del", 'g')                                                                             \
    X(EXPIRE, "expire", 'g')                                                                       \
    X(PERSIST, "persist", 'g')                                                                     \
    X(RENAME_FROM, "rename_from", 'g')                                                             \
    X(RENAME_TO, "rename_to", 'g')                                                                 \
    X(COPY_TO, "copy_to", 'g')                                                                     \
    X(RESTORE, "restore", 'g')                                                                     \
    X(SET, "set", '$')                                                                             \
    X(SETRANGE, "setrange", '$')                                                                   \
    X(INCRBY, "incrby", '$')                                                                       \
    X(INCRBYFLOAT, "incrbyfloat", '$')                                                             \
    X(APPEND, "append", '$')                                                                       \
    X(SETBIT, "setbit", '$')                                                                       \
    X(PFADD, "pfadd", '$')                                                                         \
    X(LPUSH, "lpush", 'l')                                                                         \
    X(RPUSH, "rpush", 'l')                                                                         \
    X(LPOP, "lpop", 'l')                                                                           \
    X(RPOP, "rpop", 'l')                                                                           \
    X(LINSERT, "linsert", 'l')                                                                     \
    X(LSET, "lset", 'l')                                                                           \
    X(LREM, "lrem", 'l')                                                                           \
    X(LTRIM, "ltrim", 'l')                                                                         \
    X(SORTSTORE, "sortstore", 'l')                                                                 \
    X(SADD, "sadd", 's')                                                                           \
    X(SREM, "srem", 's')                                                                           \
    X(SPOP, "spop", 's')                                                                           \
    X(SINTERSTORE, "sinterstore", 's')                                                             \
    X(SUNIONSTORE, "sunionstore", 's')                                                             \
    X(SDIFFSTORE, "sdiffstore", 's')                                                               \
    X(HSET, "hset", 'h')                                                                           \
    X(HINCRBY, "hincrby", 'h')                                                                     \
    X(HINCRBYFLOAT, "hincrbyfloat", 'h')                                                           \
    X(HDEL, "hdel", 'h')                                                                           \
    X(ZADD, "zadd", 'z')                                                                           \
    X(ZINCR, "zincr", 'z')                                                                         \
    X(ZREM, "zrem", 'z')                                                                           \
    X(ZREMRANGEBYSCORE, "zremrangebyscore", 'z')                                                   \
    X(ZREMRANGEBYRANK, "zremrangebyrank", 'z')                                                     \
    X(ZREMRANGEBYLEX, "zremrangebylex", 'z')                                                       \
    X(ZPOPMIN, "zpopmin", 'z')                                                                     \
    X(ZPOPMAX, "zpopmax", 'z')                                                                     \
    X(ZINTERSTORE, "zinterstore", 'z')                                                             \
    X(ZUNIONSTORE, "zunionstore", 'z')                                                             \
    X(ZDIFFSTORE, "zdiffstore", 'z')                                                               \
    X(ZRANGESTORE, "zrangestore", 'z')                                                             \
    X(XADD, "xadd", 't')                                                                           \
    X(XDEL, "xdel", 't')                                                                           \
    X(XTRIM, "xtrim", 't')                                                                         \
    X(XSETID, "xsetid", 't')                                                                       \
    X(XGROUP_CREATE, "xgroup-create", 't')                                                         \
    X(XGROUP_SETID, "xgroup-setid", 't')                                                           \
    X(XGROUP_DESTROY, "xgroup-destroy", 't')                                                       \
    X(XGROUP_CREATECONSUMER, "xgroup-createconsumer", 't')                                         \
    X(XGROUP_DELCONSUMER, "xgroup-delconsumer", 't')                                               \
    X(GEORADIUSSTORE, "georadiusstore", 'z')                                                       \
    X(GEOSEARCHSTORE, "geosearchstore", 'z')                                                       \
    X(HEXPIRE, "hexpire", 'h')                                                                     \
    X(HPERSIST, "hpersist", 'h')                                                                   \
    X(HEXPIRED, "hexpired", 'h')

enum event {
    EVENT_BEFORE_FIRST = KEY_EVENT_FIRST_FREE - 1,
#define X(code, name, class) EVENT_##code,
    EVENT_TABLE(X)
#undef X
        EVENT_END
};

struct event_description {
    const char *name; // NULL if the event is not reported to clients
    char class;
};

// Returns the name and class of a keyspace event. Any code is accepted, including those of enum
// key_event.
struct event_description event_describe(uint8_t code);

#endif
