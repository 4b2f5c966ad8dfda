// /v1/people: lists, adds, edits and revokes people and their credentials.
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/channel_maker.h"
#include "app/annotations/http/person_json.h"
#include "front/http/server/registry_call.h"
#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "json/members.h"

#include <stdlib.h>

#define CREDENTIALS "/credentials"

enum { PEOPLE_PER_RESPONSE = 512, ID_DIGITS = 2 * PERSON_ID_BYTES };

struct people_work {
    struct channel_maker maker;
    struct person_edit edit;
    uint8_t secret[PERSONAL_SECRET_BYTES]; // the secret of the token that this request creates
    struct registry_page page;
    json_t *people;
};

static void end_people_work(void *context)
{
    struct people_work *work = context;
    buf_release(&work->page.entries);
    json_decref(work->people);
    free(work);
}

static struct people_work *begin_people_work(struct exchange *exchange)
{
    exchange->work = memory_zeroed(1, sizeof(struct people_work));
    exchange->end_work = end_people_work;
    return exchange->work;
}

// --- listing

static void add_page(struct exchange *exchange)
{
    struct people_work *work = exchange->work;
    struct cursor in = cursor_of(buf_slice(&work->page.entries));
    struct person person;
    struct slice rest;
    while (cursor_left(&in) > 0) {
        enum entry_kind kind = entry_kind_of(cursor_counted(&in), &rest);
        struct slice value = cursor_counted(&in);
        if (kind == ENTRY_PERSON && entry_decode_person(rest, value, &person) == ERR_OK)
            members_append(work->people,
                           person_to_json(host_gossip(exchange->front->host), &person));
    }
    if (work->page.slot < SLOTS && json_array_size(work->people) < PEOPLE_PER_RESPONSE) {
        registry_call_list(exchange, &work->page, add_page);
        return;
    }
    json_t *answer = exchange_success();
    members_put(answer, "people", json_incref(work->people));
    members_put(answer, "cursor", registry_call_cursor(&work->page));
    exchange_answer(exchange, 200, answer);
}

void handle_people(struct exchange *exchange)
{
    static const char *const arguments[] = {"cursor"};
    struct people_work *work = begin_people_work(exchange);
    work->people = json_array();
    work->page.kind = ENTRY_PERSON;
    if (annotation_arguments_only(exchange, arguments, 1) &&
        registry_call_take_cursor(exchange, &work->page))
        registry_call_list(exchange, &work->page, add_page);
}

// --- edits

static const char *action_of(const struct person_edit *edit)
{
    if (edit->creates)
        return "was added";
    if (edit->revokes_all)
        return "was revoked";
    if (edit->revokes_credential)
        return "lost a credential, revoked";
    return edit->adds_credential ? "got a token, created" : "was changed";
}

static void answer_edited(struct exchange *exchange)
{
    const struct people_work *work = exchange->work;
    const struct person_edit *edit = &work->edit;
    const uint8_t *id = edit->person.id;
    log_line(LOG_INFO, "person %02x%02x%02x%02x %s by \"%s\"", id[0], id[1], id[2], id[3],
             action_of(edit), access_name(&exchange->access));
    person_json_answer(exchange, edit->adds_credential ? 201 : 200, &edit->person,
                       edit->adds_credential ? work->secret : NULL);
}

static void submit_edit(struct exchange *exchange)
{
    struct people_work *work = exchange->work;
    registry_call_change(exchange, change_person, &work->edit, answer_edited);
}

static void run_edit(struct exchange *exchange)
{
    struct people_work *work = exchange->work;
    for (unsigned i = 0; i < work->edit.grant_count; i++)
        if (work->edit.grants[i].role != CHANNEL_ROLE_NONE)
            work->maker.names[work->maker.count++] = work->edit.grants[i].channel.name;
    if (work->edit.creates || work->maker.count > 0)
        channel_maker_run(exchange, submit_edit);
    else
        submit_edit(exchange);
}

static void add_token(struct people_work *work)
{
    registry_random(work->secret, sizeof work->secret);
    work->edit.adds_credential = true;
    work->edit.credential = personal_credential_of(work->secret);
}

typedef enum err edit_reader(const json_t *fields, struct person_edit *edit,
                             struct errmsg *problem);

static void read_and_run_edit(struct exchange *exchange, edit_reader *read)
{
    struct people_work *work = exchange->work;
    struct errmsg problem;
    json_t *fields =
        annotation_arguments_only(exchange, NULL, 0) ? annotation_body(exchange) : NULL;
    if (fields == NULL)
        return;
    enum err error = read(fields, &work->edit, &problem);
    json_decref(fields);
    if (error == ERR_OK)
        run_edit(exchange);
    else
        annotation_fail(exchange, error, &problem);
}

static enum err read_new_person(const json_t *fields, struct person_edit *edit,
                                struct errmsg *problem)
{
    static const char *const names[] = {"name", "channels", "role"};
    struct channel_name channels[PERSON_GRANTS_MAX];
    enum channel_role role = CHANNEL_ROLE_NONE;
    enum err error = members_only(fields, names, sizeof names / sizeof *names, problem);
    if (error == ERR_OK)
        error = person_json_read_name(fields, edit->name, problem);
    if (error == ERR_OK)
        error = person_json_read_role(fields, &role, problem);
    if (error == ERR_OK)
        error = person_json_read_channels(fields, PERSON_GRANTS_MAX, channels, &edit->grant_count,
                                          problem);
    for (unsigned i = 0; i < edit->grant_count && error == ERR_OK; i++)
        edit->grants[i] = (struct grant){.channel = channels[i], .role = role};
    return error;
}

void handle_person_create(struct exchange *exchange)
{
    struct people_work *work = begin_people_work(exchange);
    work->edit.creates = work->edit.renames = true;
    registry_random(&work->edit.secret, sizeof work->edit.secret);
    add_token(work);
    read_and_run_edit(exchange, read_new_person);
}

// Reads an object that maps channel names to roles, or to null for no access.
static enum err read_roles(json_t *roles, struct person_edit *edit, struct errmsg *problem)
{
    const char *name;
    const json_t *role;
    if (!json_is_object(roles) || json_object_size(roles) > PERSON_GRANTS_MAX)
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"channels\" must be an object with at most %u channels",
                          PERSON_GRANTS_MAX);
    json_object_foreach(roles, name, role)
    {
        struct grant *grant = &edit->grants[edit->grant_count++];
        enum err error = person_json_read_channel(slice_of_text(name), &grant->channel, problem);
        if (error != ERR_OK)
            return error;
        if (!json_is_null(role) && channel_role_parse(slice_of_json(role), &grant->role) != ERR_OK)
            return errmsg_set(problem, ERR_INVALID,
                              "the role in \"%s\" must be read, write, moderate or null", name);
    }
    return ERR_OK;
}

static enum err read_patch(const json_t *fields, struct person_edit *edit, struct errmsg *problem)
{
    static const char *const names[] = {"name", "channels"};
    enum err error = members_only(fields, names, sizeof names / sizeof *names, problem);
    edit->renames = members_have(fields, "name");
    if (error == ERR_OK)
        error = person_json_read_name(fields, edit->name, problem);
    if (error == ERR_OK && members_have(fields, "channels"))
        error = read_roles(json_object_get(fields, "channels"), edit, problem);
    return error;
}

// --- /v1/people/<id>[/credentials[/<id>]]

// Allocates the request's state for the person whose ID is in the URL path. After the ID, the path
// must continue with `suffix`, and `*tail` is set to what follows `suffix`. Returns NULL if it has
// sent an error response.
static struct people_work *take_person(struct exchange *exchange, const char *suffix,
                                       struct slice *tail)
{
    struct people_work *work = begin_people_work(exchange);
    struct cursor in = cursor_of(exchange->rest);
    bool has_id = text_read_hex(cursor_bytes(&in, ID_DIGITS), work->edit.id, PERSON_ID_BYTES);
    bool has_suffix = slice_equal(cursor_bytes(&in, strlen(suffix)), slice_of_text(suffix));
    if (tail != NULL)
        *tail = cursor_bytes(&in, cursor_left(&in));
    if (has_id && has_suffix && cursor_finish(&in) == ERR_OK)
        return work;
    exchange_fail(exchange, 404, "not_found",
                  "unknown path: a person's id has %d hexadecimal digits; see /v1/people",
                  ID_DIGITS);
    return NULL;
}

static void answer_found(struct exchange *exchange)
{
    person_json_answer(exchange, 200, &((struct people_work *)exchange->work)->edit.person, NULL);
}

void handle_person(struct exchange *exchange)
{
    struct people_work *work = take_person(exchange, "", NULL);
    if (work == NULL)
        return;
    memcpy(work->edit.person.id, work->edit.id, PERSON_ID_BYTES);
    registry_call_change(exchange, change_find_person, &work->edit.person, answer_found);
}

void handle_person_change(struct exchange *exchange)
{
    if (take_person(exchange, "", NULL) != NULL)
        read_and_run_edit(exchange, read_patch);
}

void handle_person_token_create(struct exchange *exchange)
{
    struct people_work *work = take_person(exchange, CREDENTIALS, NULL);
    if (work == NULL)
        return;
    add_token(work);
    run_edit(exchange);
}

void handle_person_revoke(struct exchange *exchange)
{
    struct slice credential = slice_of(NULL, 0);
    bool revokes_all = exchange->rest.length <= ID_DIGITS;
    struct people_work *work =
        take_person(exchange, revokes_all ? "" : CREDENTIALS "/", &credential);
    if (work == NULL)
        return;
    work->edit.revokes_all = revokes_all;
    work->edit.revokes_credential = !revokes_all;
    if (revokes_all || text_read_hex_u64(credential, &work->edit.credential.id))
        run_edit(exchange);
    else
        exchange_fail(exchange, 404, "not_found",
                      "unknown path: a credential's id has 16 hexadecimal digits");
}

// --- a person's own name

static void answer_renamed(struct exchange *exchange)
{
    *exchange->person = ((const struct people_work *)exchange->work)->edit.person;
    handle_author_name(exchange);
}

void handle_person_rename_self(struct exchange *exchange)
{
    struct people_work *work = begin_people_work(exchange);
    memcpy(work->edit.id, exchange->person->id, PERSON_ID_BYTES);
    work->edit.renames = true;
    CHECK(person_name_copy(exchange->key, work->edit.name));
    registry_call_change(exchange, change_person, &work->edit, answer_renamed);
}
