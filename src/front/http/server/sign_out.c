#include "front/http/server/sign_out.h"

#include "base/check.h"
#include "core/gossip/answers.h"
#include "front/http/server/registry_call.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define LOCAL_SETTING_START "sign-outs/"

struct local_setting_name {
    char text[sizeof LOCAL_SETTING_START + 16];
};

static uint64_t token_id_of(const struct access *access)
{
    return access_is_root(access) ? SIGN_OUT_ROOT_TOKEN : sha256_head(&access->permit.sum);
}

static struct local_setting_name local_setting_of(const struct access *access)
{
    struct local_setting_name name;
    snprintf(name.text, sizeof name.text, LOCAL_SETTING_START "%016" PRIx64, token_id_of(access));
    return name;
}

static struct sign_outs read_local_sign_outs(const struct front *front, const struct access *access)
{
    const struct gossip *gossip = host_gossip(front->host);
    const struct local_setting_name name = local_setting_of(access);
    struct sign_outs list = {0};
    struct slice value;
    if (gossip != NULL && answers_find_setting(gossip, slice_of_text(name.text), &value)) {
        struct cursor in = cursor_of(value);
        sign_outs_decode(&in, &list);
    }
    return list;
}

// The sign-outs that apply to one token on this node.
struct known_sign_outs {
    struct sign_outs replicated;
    struct sign_outs local;
};

static enum err read_sign_outs(const struct front *front, const struct access *access,
                               struct known_sign_outs *out)
{
    const struct cluster_map *map = host_map(front->host);
    *out = (struct known_sign_outs){0};
    if (map == NULL)
        return ERR_UNAVAILABLE;
    if (access->is_personal)
        return registry_sign_outs(front->registry, access->person, &out->replicated);
    out->replicated = sign_out_table_find(&map->sign_outs, token_id_of(access));
    if (host_status(front->host).roams)
        out->local = read_local_sign_outs(front, access);
    return ERR_OK;
}

bool sign_out_is_stored(const struct front *front, const struct cluster_map *map)
{
    return host_status(front->host).roams || cluster_map_speaks(map, LEVEL_0_8);
}

enum err sign_out_check(const struct front *front, const struct access *access,
                        struct browser_session session)
{
    struct known_sign_outs known;
    if (read_sign_outs(front, access, &known) != ERR_OK)
        return ERR_UNAVAILABLE;
    return sign_outs_cover(&known.replicated, session) || sign_outs_cover(&known.local, session)
               ? ERR_DENIED
               : ERR_OK;
}

uint64_t sign_out_first_valid_end_s(const struct front *front, const struct access *access,
                                    uint64_t end_s)
{
    struct known_sign_outs known;
    if (read_sign_outs(front, access, &known) != ERR_OK)
        return end_s;
    uint64_t floor_s = known.replicated.floor_s > known.local.floor_s ? known.replicated.floor_s
                                                                      : known.local.floor_s;
    return end_s > floor_s ? end_s : floor_s + 1;
}

static void respond_sign_out(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error == ERR_OK)
        exchange->step(exchange);
    else
        exchange_fail_reply(exchange, reply);
}

static void store_locally(struct exchange *exchange, const struct access *access,
                          struct browser_session session)
{
    const struct local_setting_name name = local_setting_of(access);
    struct sign_outs list = read_local_sign_outs(exchange->front, access);
    struct buf value;
    sign_outs_add(&list, session);
    buf_init(&value, SIGN_OUTS_BYTES_MAX);
    sign_outs_encode(&value, &list);
    const struct request request = {
        .kind = REQUEST_KEEP, .key = slice_of_text(name.text), .value = buf_slice(&value)};
    exchange_ask(exchange, &request, respond_sign_out);
    buf_release(&value);
}

static void store_in_map(struct exchange *exchange, const struct access *access,
                         struct browser_session session)
{
    exchange->change =
        (struct change){.kind = CHANGE_SIGN_OUT, .token = token_id_of(access), .session = session};
    exchange_ask(exchange, &(struct request){.kind = REQUEST_CHANGE, .change = &exchange->change},
                 respond_sign_out);
}

static void store_in_registry(struct exchange *exchange, const struct access *access,
                              struct browser_session session)
{
    struct person_sign_out *sign_out = memory_new(sizeof *sign_out);
    memcpy(sign_out->person, access->person, PERSON_ID_BYTES);
    sign_out->session = session;
    exchange->work = sign_out;
    exchange->end_work = free;
    registry_call_change(exchange, change_sign_out, sign_out, exchange->step);
}

// Any token can sign out, so an address may change the cluster map or the registry only at the rate
// of failed logins.
static bool admit_sign_out(struct exchange *exchange)
{
    struct front *front = exchange->front;
    union ip_address client = exchange_address(exchange);
    uint64_t now_us = front_now_us(front);
    if (login_limiter_wait_us(&front->sign_out_limiter, &client.any, now_us) > 0) {
        exchange_fail_busy(exchange);
        return false;
    }
    login_limiter_add(&front->sign_out_limiter, &client.any, now_us);
    return true;
}

void sign_out_store(struct exchange *exchange, const struct access *access,
                    struct browser_session session, exchange_step *then)
{
    if (!admit_sign_out(exchange))
        return;
    exchange->step = then;
    if (host_status(exchange->front->host).roams)
        store_locally(exchange, access, session);
    else if (access->is_personal)
        store_in_registry(exchange, access, session);
    else
        store_in_map(exchange, access, session);
}
