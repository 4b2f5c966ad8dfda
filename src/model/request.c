#include "model/request.h"

#include "base/check.h"
#include "model/slot_list.h"

const struct request_traits request_kinds[REQUEST_KIND_COUNT] = {
    // clang-format off
    //                           label            member         route         writes listing
    [REQUEST_READ]            = {"read",          MEMBER_ITEM,   ROUTE_KEY,    false, false, VALUE_BYTES_MAX},
    [REQUEST_PUT]             = {"put",           MEMBER_ITEM,   ROUTE_KEY,    true,  false, VALUE_BYTES_MAX},
    [REQUEST_DELETE]          = {"delete",        MEMBER_ITEM,   ROUTE_KEY,    true,  false, VALUE_BYTES_MAX},
    [REQUEST_LIST]            = {"list",          MEMBER_LIST,   ROUTE_CURSOR, false, true,  0},
    [REQUEST_CHANGE]          = {"change",        MEMBER_CHANGE, ROUTE_MAP,    false, false, 0},
    [REQUEST_SUBSCRIBE]       = {"subscribe",     MEMBER_NONE,   ROUTE_NONE,   false, false, 0},
    [REQUEST_UNSUBSCRIBE]     = {"unsubscribe",   MEMBER_NONE,   ROUTE_NONE,   false, false, 0},
    [REQUEST_EXPORT]          = {"bundle_export", MEMBER_BUNDLE, ROUTE_NONE,   false, false, UINT32_MAX},
    [REQUEST_IMPORT]          = {"bundle_import", MEMBER_BUNDLE, ROUTE_NONE,   false, false, BUNDLE_BYTES_MAX},
    [REQUEST_SCAN]            = {"scan",          MEMBER_LIST,   ROUTE_NONE,   false, true,  0},
    [REQUEST_KEEP]            = {"keep",          MEMBER_NONE,   ROUTE_NONE,   false, false, UINT32_MAX},
    [REQUEST_KEPT]            = {"kept",          MEMBER_LIST,   ROUTE_NONE,   false, true,  0},
    [REQUEST_EXCHANGE]        = {"exchange",      MEMBER_BUNDLE, ROUTE_NONE,   false, false, 0},
    [REQUEST_POST]            = {"post",          MEMBER_NONE,   ROUTE_NONE,   false, false, VALUE_BYTES_MAX},
    [REQUEST_RUN]             = {"run",           MEMBER_RUN,    ROUTE_SLOT,   false, false, RUN_BYTES_MAX},
    [REQUEST_CANCEL]          = {"cancel",        MEMBER_RUN,    ROUTE_NONE,   false, false, 0},
    [REQUEST_COUNT]           = {"count",         MEMBER_NONE,   ROUTE_SLOT,   false, true,  RUN_BYTES_MAX},
    [REQUEST_FEED]            = {"feed",          MEMBER_NONE,   ROUTE_SLOT,   false, true,  RUN_BYTES_MAX},
    [REQUEST_RANGE]           = {"range",         MEMBER_LIST,   ROUTE_SLOT,   false, true,  RUN_BYTES_MAX},
    [REQUEST_LOAD]            = {NULL,            MEMBER_RUN,    ROUTE_SLOT,   false, false, RUN_BYTES_MAX - 1},
    [REQUEST_CONDITIONAL]     = {NULL,            MEMBER_RUN,    ROUTE_SLOT,   false, false, RUN_BYTES_MAX - 1},
    [REQUEST_COLLECTION_PAGE] = {NULL,            MEMBER_RUN,    ROUTE_SLOT,   false, false, RUN_BYTES_MAX - 1},
    [REQUEST_ENTRY_PAGE]      = {NULL,            MEMBER_RUN,    ROUTE_SLOT,   false, false, RUN_BYTES_MAX - 1},
    [REQUEST_POP_SETTLEMENT]  = {NULL,            MEMBER_RUN,    ROUTE_SLOT,   false, false, RUN_BYTES_MAX - 1},
    [REQUEST_POP_SEARCH]      = {NULL,            MEMBER_RUN,    ROUTE_SLOT,   false, false, 0},
    // clang-format on
};

// --- checks

static bool is_valid_item(const struct request *request)
{
    const struct item_request *item = &request->item;
    uint64_t expiry_ms_max = request->kind == REQUEST_PUT ? REQUEST_EXPIRY_MS_MAX : 0;
    return (unsigned)item->condition < CONDITION_COUNT && item->expiry_ms <= expiry_ms_max &&
           item->ttl_ms <= expiry_ms_max &&
           (request->kind == REQUEST_READ || request->consistency == CONSISTENCY_STRONG) &&
           (key_is_valid(request->key) ||
            (request->key.length <= LONG_KEY_BYTES_MAX && item->expiry_ms == 0));
}

static bool is_valid_list(const struct request *request)
{
    const struct list_request *list = &request->list;
    return list->prefix.length <= KEY_BYTES_MAX &&
           (request->kind == REQUEST_RANGE ||
            (list->cursor.key.length <= LONG_NAME_BYTES && list->cursor.slot < SLOTS &&
             list->limit >= 1 && list->limit <= LIST_LIMIT_MAX));
}

static bool has_valid_member(const struct request *request)
{
    switch (request_kinds[request->kind].member) {
    case MEMBER_ITEM:
        return is_valid_item(request);
    case MEMBER_LIST:
        return is_valid_list(request);
    case MEMBER_RUN:
        return request->run.wait_ms <= (request->run.for_primary ? RUN_WAIT_MS_MAX : 0) &&
               slot_list_is_valid(request->run.slots, request->slot);
    case MEMBER_CHANGE:
        return change_check(request->change) == ERR_OK;
    case MEMBER_NONE:
    case MEMBER_BUNDLE:
        break;
    }
    return request->kind != REQUEST_KEEP || key_is_valid(request->key);
}

enum err request_check(const struct request *request)
{
    if ((unsigned)request->kind >= REQUEST_KIND_COUNT ||
        (unsigned)request->consistency >= CONSISTENCY_COUNT || request->slot >= SLOTS ||
        !has_valid_member(request))
        return ERR_INVALID;
    // The channel of a pub/sub message travels in the same message as its text.
    size_t bytes =
        request->value.length + (request->kind == REQUEST_POST ? request->key.length : 0);
    return bytes > request_kinds[request->kind].value_bytes_max ? ERR_TOO_LARGE : ERR_OK;
}

enum level request_level(const struct request *request)
{
    IF_MADE_UP(if (request->made_up) return LEVEL_MADE_UP;)
    (void)request;
    return LEVEL_OLDEST;
}

// --- copies

size_t request_copy_bytes(const struct request *request)
{
    enum request_member member = request_kinds[request->kind].member;
    return request->key.length + request->value.length + request->channel.length +
           (member == MEMBER_CHANGE ? sizeof *request->change : 0) +
           (member == MEMBER_RUN ? request->run.resolved.length + request->run.slots.length : 0) +
           (member == MEMBER_LIST ? request->list.prefix.length + request->list.cursor.key.length
                                  : 0);
}

struct request request_copy(const struct request *request, void *bytes)
{
    enum request_member member = request_kinds[request->kind].member;
    struct request copy = *request;
    uint8_t *at = bytes;
    if (member == MEMBER_CHANGE) {
        (void)slice_copy_to(&at, slice_of(request->change, sizeof *request->change));
        copy.change = bytes;
    } else if (member == MEMBER_RUN) {
        copy.run.resolved = slice_copy_to(&at, request->run.resolved);
        copy.run.slots = slice_copy_to(&at, request->run.slots);
    } else if (member == MEMBER_LIST) {
        copy.list.prefix = slice_copy_to(&at, request->list.prefix);
        copy.list.cursor.key = slice_copy_to(&at, request->list.cursor.key);
    }
    copy.key = slice_copy_to(&at, request->key);
    copy.value = slice_copy_to(&at, request->value);
    copy.channel = slice_copy_to(&at, request->channel);
    return copy;
}

struct request *request_clone(const struct request *request)
{
    struct request *clone = memory_new(sizeof *clone + request_copy_bytes(request));
    *clone = request_copy(request, clone + 1);
    return clone;
}
