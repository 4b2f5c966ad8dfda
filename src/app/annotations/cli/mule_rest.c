// The REST transport for aMule, which uses version 1 of the amuleapi API.
#include "app/annotations/cli/mule.h"

#include "app/annotations/amule/mule_files.h"
#include "base/check.h"
#include "base/text.h"
#include "cli/util/interrupt.h"
#include "cli/client/transfer.h"
#include "json/members.h"

#include <stdio.h>
#include <stdlib.h>

enum { PAGE_FILES = 500, REST_PAGES_MAX = 100000, HASH_DIGITS = 2 * ED2K_HASH_BYTES };

static enum err explain_silence(const struct mule *mule, const struct transfer *transfer,
                                enum transfer_end end, struct errmsg *detail)
{
    const char *address = mule->place.address;
    if (interrupt_seen())
        return errmsg_set(detail, ERR_RETRY, "interrupted");
    if (end == TRANSFER_NO_ADDRESS)
        return errmsg_set(detail, ERR_INVALID, "'%.200s' is not a valid aMule address", address);
    if (end == TRANSFER_TOO_LARGE)
        return errmsg_set(detail, ERR_TOO_LARGE, "the response from %.200s is too large", address);
    return errmsg_set(
        detail, transfer->timed_out ? ERR_TIMEOUT : ERR_NETWORK,
        "no answer from aMule at %.200s: %s (check that aMule and amuleapi are running)", address,
        transfer->reason);
}

static enum err explain_refusal(const struct mule *mule, long status, const json_t *answer,
                                struct errmsg *detail)
{
    const char *address = mule->place.address;
    const char *message =
        json_string_value(json_object_get(json_object_get(answer, "error"), "message"));
    switch (status) {
    case 401:
        return errmsg_set(detail, ERR_DENIED,
                          "aMule at %.200s rejected the password (use amuleapi's admin password: "
                          "see 'brusio amule sync --help')",
                          address);
    case 403:
        return errmsg_set(
            detail, ERR_DENIED,
            "aMule at %.200s grants this password read-only access: use the admin password",
            address);
    case 404:
        return errmsg_set(detail, ERR_NOT_FOUND,
                          "%.200s does not serve aMule's REST API, which requires aMule 3.1 (for "
                          "an older aMule, omit http://: --amule HOST:4712)",
                          address);
    case 409:
        return errmsg_set(detail, ERR_MISMATCH, "the file is not among aMule's shared files");
    case 429:
        return errmsg_set(
            detail, ERR_BUSY,
            "aMule at %.200s is blocking logins for a few minutes after too many wrong passwords",
            address);
    default:
        return errmsg_set(detail, status >= 500 ? ERR_UNAVAILABLE : ERR_INVALID,
                          "aMule at %.200s refused the request: %.200s (HTTP status %ld)", address,
                          message != NULL ? message : "no reason given", status);
    }
}

// Sends one request to aMule's REST API, with an optional body. The caller owns the JSON reply.
static enum err ask_once(struct mule *mule, enum method method, const char *path,
                         const json_t *body, json_t **reply, struct errmsg *detail)
{
    struct answer answer;
    struct transfer transfer = {.multi = mule->client.multi, .timeout_ms = mule->timeout_ms};
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
    struct request request = {.method = method, .path = path};
    if (text != NULL) {
        request.body = slice_of_text(text);
        request.content_type = "application/json";
    }
    answer_init(&answer);
    enum transfer_end end = transfer_run(&transfer, &mule->client.target, 0, &request, &answer);
    *reply = json_loadb((const char *)answer.body.bytes, answer.body.length, JSON_ALLOW_NUL, NULL);
    enum err e = ERR_OK;
    if (end != TRANSFER_ANSWERED)
        e = explain_silence(mule, &transfer, end, detail);
    else if (answer.status < 200 || answer.status >= 300)
        e = explain_refusal(mule, answer.status, *reply, detail);
    else if (!json_is_object(*reply))
        e = errmsg_set(detail, ERR_CORRUPT, "the server at %.200s is not aMule",
                       mule->place.address);
    if (e != ERR_OK) {
        json_decref(*reply);
        *reply = NULL;
    }
    answer_release(&answer);
    free(text);
    return e;
}

static enum err log_in(struct mule *mule, struct errmsg *detail)
{
    json_t *answer = NULL;
    json_t *body = json_object();
    members_put(body, "password", members_new_string("", slice_of_text(mule->place.password)));
    mule->client.target.token[0] = '\0';
    enum err e =
        ask_once(mule, METHOD_POST, "/api/v1/auth/login?include_token=true", body, &answer, detail);
    const char *token = json_string_value(json_object_get(answer, "token"));
    const char *role = json_string_value(json_object_get(answer, "role"));
    if (e == ERR_OK && role != NULL && strcmp(role, "admin") != 0)
        e = explain_refusal(mule, 403, NULL, detail);
    else if (e == ERR_OK && token == NULL)
        e = errmsg_set(detail, ERR_CORRUPT, "the server at %.200s is not aMule",
                       mule->place.address);
    if (e == ERR_OK)
        e = target_set_token(&mule->client.target, token, detail);
    json_decref(answer);
    json_decref(body);
    return e;
}

// Like ask_once, but logs in again and retries once if the request is denied. The session tokens of
// amuleapi expire after a day.
static enum err ask(struct mule *mule, enum method method, const char *path, const json_t *body,
                    json_t **reply, struct errmsg *detail)
{
    enum err e = ask_once(mule, method, path, body, reply, detail);
    if (e != ERR_DENIED)
        return e;
    e = log_in(mule, detail);
    return e == ERR_OK ? ask_once(mule, method, path, body, reply, detail) : e;
}

static enum err open_rest(struct mule *mule, struct errmsg *detail)
{
    struct target *target = memory_zeroed(1, sizeof *target);
    enum err e = target_add(target, mule->place.address, detail);
    if (e == ERR_OK)
        e = client_init(&mule->client, target, mule->timeout_ms, detail);
    free(target);
    return e == ERR_OK ? log_in(mule, detail) : e;
}

// Fetches a file's comment and rating, which aMule's file list omits. If aMule no longer shares the
// file, clears `file->shared` and returns ERR_OK.
static enum err read_opinion(struct mule *mule, const struct ed2k *ed2k, struct mule_file *file,
                             json_t **answer, struct errmsg *detail)
{
    char path[64 + HASH_DIGITS] = "/api/v1/shared/";
    struct buf hash;
    buf_init(&hash, HASH_DIGITS);
    text_append_hex(&hash, slice_of(ed2k->hash, sizeof ed2k->hash));
    strncat(path, (const char *)hash.bytes, HASH_DIGITS);
    buf_release(&hash);
    enum err e = ask(mule, METHOD_GET, path, NULL, answer, detail);
    const json_t *comment = json_object_get(*answer, "my_comment");
    json_int_t rating = json_integer_value(json_object_get(*answer, "my_rating"));
    file->comment = slice_of_json(comment);
    file->rating = rating > 0 ? (uint64_t)rating : 0;
    file->shared = e == ERR_OK;
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err read_row(struct mule *mule, const json_t *row, bool shared, json_t *files,
                         struct errmsg *detail)
{
    const json_t *link = json_object_get(row, "ed2k_link");
    const json_t *name = json_object_get(row, "name");
    struct ed2k ed2k;
    struct link_fault fault;
    json_t *answer = NULL;
    enum err e = ERR_OK;
    if (ed2k_parse(slice_of_json(link), &ed2k, &fault) != ERR_OK)
        return ERR_OK;
    struct mule_file file = {
        .name = slice_of_json(name),
        .size_bytes = ed2k.size_bytes,
    };
    memcpy(file.hash, ed2k.hash, sizeof file.hash);
    if (shared)
        e = read_opinion(mule, &ed2k, &file, &answer, detail);
    if (e == ERR_OK)
        mule_files_add(files, &file);
    json_decref(answer);
    return e;
}

static enum err list_of(struct mule *mule, const char *name, bool shared, json_t *files,
                        struct errmsg *detail)
{
    enum err e = ERR_OK;
    bool more = true;
    for (unsigned page = 0; page < REST_PAGES_MAX && more && e == ERR_OK; page++) {
        char path[128];
        json_t *answer = NULL;
        snprintf(path, sizeof path, "/api/v1/%s?sort=hash&limit=%d&offset=%u", name, PAGE_FILES,
                 page * PAGE_FILES);
        e = ask(mule, METHOD_GET, path, NULL, &answer, detail);
        const json_t *rows = json_object_get(answer, name);
        for (size_t i = 0; i < json_array_size(rows) && e == ERR_OK; i++)
            e = read_row(mule, json_array_get(rows, i), shared, files, detail);
        more = json_array_size(rows) >= PAGE_FILES;
        json_decref(answer);
    }
    return e;
}

static enum err list_files(struct mule *mule, json_t *files, struct errmsg *detail)
{
    enum err e = list_of(mule, "shared", true, files, detail);
    return e == ERR_OK ? list_of(mule, "downloads", false, files, detail) : e;
}

static enum err say_opinion(struct mule *mule, const char *identity, const json_t *opinion,
                            struct errmsg *detail)
{
    char path[64 + HASH_DIGITS] = "/api/v1/shared/";
    json_t *answer = NULL;
    strncat(path, identity + strlen("ed2k:"), HASH_DIGITS);
    json_t *body = json_pack("{sO,sO}", "my_comment", json_object_get(opinion, "comment"),
                             "my_rating", json_object_get(opinion, "rating"));
    enum err e = ask(mule, METHOD_PATCH, path, body, &answer, detail);
    json_decref(answer);
    json_decref(body);
    return e == ERR_NOT_FOUND || e == ERR_MISMATCH ? ERR_OK : e;
}

static void close_rest(struct mule *mule)
{
    client_release(&mule->client);
}

const struct mule_transport mule_transport_rest = {open_rest, list_files, say_opinion, close_rest};
