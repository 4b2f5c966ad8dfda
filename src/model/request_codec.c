#include "model/request_codec.h"

#include "base/check.h"

// Flags in the byte that holds the condition.
enum { HAS_NUMBER = 0x10, HAS_EXPIRY = 0x20, IS_MADE_UP = 0x80 };

// Flags of a request that is routed by its slot.
enum { IS_WRITE = 1, HAS_SLOTS = 2, HAS_POP_SERIES = 4 };

// The markers 2 and 3 are reserved, because Redis commands start with their RESP version instead.
enum { WIRE_RUN = 15, MARKER_NONE = -1, MARKER_LONG_KEY = 1 };

struct wire_form {
    enum request_kind kind;
    uint8_t number;
    int marker;
};

// The missing wire numbers are reserved. REQUEST_RUN comes last, because it has no marker to match.
static const struct wire_form forms[] = {
    {REQUEST_READ, 0, MARKER_NONE},     {REQUEST_PUT, 1, MARKER_NONE},
    {REQUEST_DELETE, 2, MARKER_NONE},   {REQUEST_LIST, 3, MARKER_NONE},
    {REQUEST_COUNT, 17, MARKER_NONE},   {REQUEST_FEED, 18, MARKER_NONE},
    {REQUEST_RANGE, 19, MARKER_NONE},   {REQUEST_LOAD, WIRE_RUN, 0},
    {REQUEST_CONDITIONAL, WIRE_RUN, 4}, {REQUEST_COLLECTION_PAGE, WIRE_RUN, 5},
    {REQUEST_ENTRY_PAGE, WIRE_RUN, 6},  {REQUEST_POP_SETTLEMENT, WIRE_RUN, 7},
    {REQUEST_POP_SEARCH, WIRE_RUN, 8},  {REQUEST_RUN, WIRE_RUN, MARKER_NONE}};

enum { FORM_COUNT = sizeof forms / sizeof forms[0] };

static const struct wire_form *form_of_kind(enum request_kind kind)
{
    size_t i = 0;
    while (i < FORM_COUNT && forms[i].kind != kind)
        i++;
    CHECK(i < FORM_COUNT);
    return &forms[i];
}

// Returns NULL if the wire number is unknown.
static const struct wire_form *form_on_wire(unsigned number, int marker)
{
    for (size_t i = 0; i < FORM_COUNT; i++)
        if (forms[i].number == number &&
            (forms[i].marker == marker || forms[i].marker == MARKER_NONE))
            return &forms[i];
    return NULL;
}

// --- encoding

static void encode_operation(struct buf *out, const struct item_request *item)
{
    stamp_encode(out, item->expected);
    buf_append_u64_be(out, item->operation.high);
    buf_append_u64_be(out, item->operation.low);
}

static void encode_item(struct buf *out, const struct request *request)
{
    const struct item_request *item = &request->item;
    unsigned flags = (request->identity.number != 0 ? HAS_NUMBER : 0u) |
                     (item->expiry_ms != 0 || item->ttl_ms != 0 ? HAS_EXPIRY : 0u);
    IF_MADE_UP(flags |= request->made_up ? IS_MADE_UP : 0u;)
    buf_append_counted(out, request->key);
    buf_append_u8(out, (uint8_t)(item->condition | flags));
    encode_operation(out, item);
    buf_append_u8(out, !operation_id_is_zero(item->operation));
    buf_append_varint(out, request->identity.first_epoch);
    stamp_encode(out, (struct stamp){0});
    if ((flags & HAS_NUMBER) != 0)
        buf_append_varint(out, request->identity.number);
    if ((flags & HAS_EXPIRY) != 0) {
        buf_append_varint(out, item->expiry_ms);
        buf_append_varint(out, item->ttl_ms);
        buf_append_u16_be(out, 0);
    }
    buf_append_slice(out, request->value);
}

static void encode_list(struct buf *out, const struct list_request *list)
{
    buf_append_counted(out, list->prefix);
    list_cursor_encode(out, &list->cursor);
    buf_append_varint(out, list->limit);
    if (list->only_type != 0)
        buf_append_u8(out, list->only_type);
}

static void encode_run_header(struct buf *out, const struct request *request)
{
    bool has_run = request_kinds[request->kind].member == MEMBER_RUN;
    struct slice slots = has_run ? request->run.slots : slice_of(NULL, 0);
    uint64_t pop_series = has_run ? request->run.pop_series : 0;
    buf_append_varint(out, request_slot(request));
    buf_append_u8(out, (request_is_write(request) ? IS_WRITE : 0) |
                           (slots.length > 0 ? HAS_SLOTS : 0) |
                           (pop_series != 0 ? HAS_POP_SERIES : 0));
    if (slots.length > 0)
        buf_append_counted(out, slots);
    if (pop_series != 0)
        buf_append_u64_be(out, pop_series);
    buf_append_varint(out, has_run ? request->run.wait_ms : 0);
    buf_append_varint(out, has_run ? request->run.wait_since_ms : 0);
    buf_append_varint(out, request->identity.number);
    buf_append_varint(out, request->identity.first_epoch);
}

static void encode_long_key(struct buf *out, const struct request *request, uint8_t number)
{
    encode_run_header(out, request);
    buf_append_u8(out, MARKER_LONG_KEY);
    buf_append_varint(out, number);
    buf_append_varint(out, request->item.condition);
    encode_operation(out, &request->item);
    buf_append_varint(out, request->item.ttl_ms);
    buf_append_counted(out, request->key);
    buf_append_counted(out, request->value);
}

static void encode_run(struct buf *out, const struct request *request, int marker)
{
    encode_run_header(out, request);
    if (request->kind == REQUEST_RANGE)
        buf_append_counted(out, request->list.prefix);
    if (marker != MARKER_NONE)
        buf_append_u8(out, (uint8_t)marker);
    buf_append_slice(out, request->value);
}

void request_encode(struct buf *out, const struct request *request)
{
    const struct wire_form *form = form_of_kind(request->kind);
    enum request_route route = request_kinds[request->kind].route;
    bool has_long_key = route == ROUTE_KEY && !key_is_valid(request->key);
    buf_append_u8(out, has_long_key ? WIRE_RUN : form->number);
    buf_append_varint(out, request->keyspace);
    buf_append_u8(out, (uint8_t)request->consistency);
    if (has_long_key)
        encode_long_key(out, request, form->number);
    else if (route == ROUTE_KEY)
        encode_item(out, request);
    else if (route == ROUTE_CURSOR)
        encode_list(out, &request->list);
    else
        encode_run(out, request, form->marker);
}

// --- decoding

static void decode_operation(struct cursor *in, struct item_request *out)
{
    out->expected = stamp_decode(in);
    out->operation.high = cursor_u64_be(in);
    out->operation.low = cursor_u64_be(in);
}

static void decode_item(struct cursor *in, struct request *out)
{
    struct item_request *item = &out->item;
    out->key = cursor_counted(in);
    unsigned flags = cursor_u8(in);
    unsigned condition = flags & ~(unsigned)(HAS_NUMBER | HAS_EXPIRY IF_MADE_UP(| IS_MADE_UP));
    IF_MADE_UP(out->made_up = (flags & IS_MADE_UP) != 0;)
    in->failed |= condition >= CONDITION_COUNT || !key_is_valid(out->key);
    item->condition = in->failed ? CONDITION_NONE : (enum condition)condition;
    decode_operation(in, item);
    // The ID counts only if this flag says that the client gave it.
    if (cursor_varint_max(in, 1) == 0)
        item->operation = (struct operation_id){0};
    out->identity.first_epoch = cursor_varint(in);
    (void)stamp_decode(in);
    if ((flags & HAS_NUMBER) != 0)
        out->identity.number = cursor_varint(in);
    if ((flags & HAS_EXPIRY) != 0) {
        item->expiry_ms = cursor_varint(in);
        item->ttl_ms = cursor_varint(in);
        bool has_retired_option = cursor_u16_be(in) != 0;
        in->failed |= has_retired_option;
    }
    out->value = cursor_bytes(in, cursor_left(in));
}

static void decode_list(struct cursor *in, struct list_request *out)
{
    out->prefix = cursor_counted(in);
    out->cursor = list_cursor_decode(in);
    out->limit = (uint32_t)cursor_varint_max(in, LIST_LIMIT_MAX);
    out->only_type = cursor_left(in) > 0 ? cursor_u8(in) : 0;
}

static void decode_long_key(struct cursor *in, struct request *out)
{
    (void)cursor_u8(in);
    unsigned number = (unsigned)cursor_varint_max(in, form_of_kind(REQUEST_DELETE)->number);
    out->kind = form_on_wire(number, MARKER_NONE)->kind;
    out->slot = 0;
    out->item.condition = (enum condition)cursor_varint_max(in, CONDITION_COUNT - 1);
    decode_operation(in, &out->item);
    out->item.ttl_ms = cursor_varint(in);
    out->key = cursor_counted(in);
    out->value = cursor_counted(in);
}

static void decode_run(struct cursor *in, struct request *out, unsigned number)
{
    out->slot = (uint16_t)cursor_varint_max(in, SLOTS - 1);
    uint64_t flags = cursor_varint_max(in, IS_WRITE | HAS_SLOTS | HAS_POP_SERIES);
    struct run_request run = {.for_primary = (flags & IS_WRITE) != 0};
    if ((flags & HAS_SLOTS) != 0)
        run.slots = cursor_counted(in);
    if ((flags & HAS_POP_SERIES) != 0)
        run.pop_series = cursor_u64_be(in);
    run.wait_ms = (uint32_t)cursor_varint_max(in, RUN_WAIT_MS_MAX);
    run.wait_since_ms = cursor_varint(in);
    out->identity.number = cursor_varint(in);
    out->identity.first_epoch = cursor_varint(in);
    int marker = number == WIRE_RUN && cursor_left(in) > 0 ? *in->next : MARKER_NONE;
    if (marker == MARKER_LONG_KEY) {
        decode_long_key(in, out);
        return;
    }
    const struct wire_form *form = form_on_wire(number, marker);
    out->kind = form->kind;
    if (form->marker != MARKER_NONE)
        (void)cursor_u8(in);
    if (out->kind == REQUEST_RANGE)
        out->list.prefix = cursor_counted(in);
    else if (number == WIRE_RUN)
        out->run = run;
    out->value = cursor_bytes(in, cursor_left(in));
}

enum err request_decode(struct slice bytes, struct request *out)
{
    struct cursor in = cursor_of(bytes);
    unsigned number = cursor_u8(&in);
    const struct wire_form *form = form_on_wire(number, MARKER_NONE);
    if (form == NULL)
        return ERR_INVALID;
    struct request request = {.kind = form->kind};
    enum request_route route = request_kinds[form->kind].route;
    request.keyspace = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
    request.consistency = (enum consistency)cursor_varint_max(&in, CONSISTENCY_COUNT - 1);
    if (route == ROUTE_KEY)
        decode_item(&in, &request);
    else if (route == ROUTE_CURSOR)
        decode_list(&in, &request.list);
    else
        decode_run(&in, &request, number);
    if (cursor_finish(&in) != ERR_OK || request_check(&request) != ERR_OK)
        return ERR_INVALID;
    *out = request;
    return ERR_OK;
}
