#include "app/annotations/cli/mule_sync.h"

#include "app/annotations/amule/opinion.h"
#include "app/annotations/annotation.h"
#include "app/annotations/cli/annotations.h"
#include "base/check.h"
#include "cli/util/interrupt.h"
#include "json/members.h"

#include <stdio.h>
#include <stdlib.h>

// If aMule or the channel had comments or ratings on at least this many files and now has none,
// assume that it lost its data, not that the user deleted them.
enum { LOST_MIN = 3 };

// --- notes

// Fetches a file's notes, newest first. If `own` is set, fetches only the user's notes in the
// synchronized channel. Otherwise fetches all authors' notes from all channels.
static enum err ask_notes(struct mule_sync *sync, const char *identity, bool own, json_t **notes,
                          bool *more, struct errmsg *detail)
{
    struct buf path;
    json_t *page = NULL;
    annotations_path_begin(&path, "/v1/annotations");
    annotations_path_argument(&path, "link", identity);
    annotations_path_argument(&path, "limit", "100");
    annotations_path_argument(&path, "channel", own ? sync->channel : NULL);
    annotations_path_argument(&path, "author", own ? sync->author : NULL);
    const char *text = annotations_path_end(&path, detail);
    enum err e = text != NULL ? annotations_page(sync->client, text, &page, detail) : ERR_TOO_LARGE;
    *notes = json_incref(json_object_get(page, "annotations"));
    *more = json_is_string(json_object_get(page, "cursor"));
    json_decref(page);
    buf_release(&path);
    return e;
}

static bool is_text(const json_t *object, const char *name, const char *text)
{
    const char *value = json_string_value(json_object_get(object, name));
    return value != NULL && strcmp(value, text) == 0;
}

// Returns the note to synchronize with aMule: the first of `notes` that this node's user wrote in
// the synchronized channel and that is not a reply. Returns NULL if there is none. The result is
// owned by `notes`.
static json_t *own_among(const struct mule_sync *sync, const json_t *notes)
{
    for (size_t i = 0; i < json_array_size(notes); i++) {
        json_t *note = json_array_get(notes, i);
        if (is_text(note, "author", sync->author) && is_text(note, "channel", sync->channel) &&
            !json_is_string(json_object_get(note, "replies_to")))
            return note;
    }
    return NULL;
}

// Fetches a file's notes into sync->threads. Sets `own` to a new reference to the user's note, or
// NULL.
static enum err look(struct mule_sync *sync, const char *identity, json_t **own,
                     struct errmsg *detail)
{
    json_t *notes = NULL;
    bool more = false;
    enum err e = ask_notes(sync, identity, false, &notes, &more, detail);
    if (e != ERR_OK)
        return e;
    *own = json_incref(own_among(sync, notes));
    json_object_del(sync->threads, identity);
    if (json_array_size(notes) > 0)
        members_put(sync->threads, identity, json_incref(notes));
    json_decref(notes);
    if (*own != NULL || !more)
        return ERR_OK;
    e = ask_notes(sync, identity, true, &notes, &more, detail);
    *own = json_incref(own_among(sync, notes));
    json_decref(notes);
    return e;
}

static enum err ask_about(struct mule_sync *sync, enum method method, const json_t *note,
                          const json_t *body, struct errmsg *detail)
{
    struct buf path;
    struct answer answer;
    char version[ETAG_BYTES_MAX] = "";
    char *text = body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
    const char *known = json_string_value(json_object_get(note, "version"));
    if (known != NULL)
        snprintf(version, sizeof version, "\"%.100s\"", known);
    annotations_path_begin(&path, "/v1/annotations");
    if (note != NULL) {
        buf_append_u8(&path, '/');
        annotations_path_segment(&path, json_string_value(json_object_get(note, "id")));
        annotations_path_argument(&path, "channel", sync->channel);
    }
    struct request request = {.method = method,
                              .path = annotations_path_end(&path, detail),
                              .if_match = version[0] != '\0' ? version : NULL};
    if (text != NULL) {
        request.body = slice_of_text(text);
        request.content_type = "application/json";
    }
    answer_init(&answer);
    enum err e =
        request.path != NULL ? client_ask(sync->client, &request, &answer, detail) : ERR_TOO_LARGE;
    answer_release(&answer);
    buf_release(&path);
    free(text);
    return e;
}

// Applies aMule's comment or rating to the user's note on the same file. Creates the note if `own`
// is NULL, and deletes it if it becomes empty.
static enum err write_note(struct mule_sync *sync, const json_t *file, const json_t *own,
                           bool comment, bool rating, struct errmsg *detail)
{
    json_t *body = opinion_body(own, file, comment, rating);
    enum err e = ERR_OK;
    if (own == NULL) {
        members_put(body, "channel", json_string(sync->channel));
        members_put(body, "link", json_incref(json_object_get(file, "link")));
        e = ask_about(sync, METHOD_POST, NULL, body, detail);
    } else if (opinion_empties(own, body)) {
        e = ask_about(sync, METHOD_DELETE, own, NULL, detail);
    } else if (json_object_size(body) > 0) {
        e = ask_about(sync, METHOD_PATCH, own, body, detail);
    }
    json_decref(body);
    return e;
}

// --- one file

static void tell(struct mule_sync *sync, const char *identity, const char *done,
                 const json_t *amule, const json_t *note, const char *reason)
{
    json_t *event = json_pack(
        "{ss,ss,s{sO,sO},s{sO,sO}}", "file", identity, "done", done, "amule", "comment",
        json_object_get(amule, "comment"), "rating", json_object_get(amule, "rating"), "note",
        "comment", json_object_get(note, "comment"), "rating", json_object_get(note, "rating"));
    if (reason != NULL)
        members_put(event, "reason", members_new_string("", slice_of_text(reason)));
    members_append(sync->events, event);
}

// Whether an error concerns only this note, so that the synchronization can continue with other
// files.
static bool is_of_note(enum err e)
{
    return e == ERR_INVALID || e == ERR_TOO_LARGE || e == ERR_MISMATCH || e == ERR_NOT_FOUND ||
           e == ERR_EXISTS;
}

// Returns a new {"comment", "rating"} object. The flags `comment` and `rating` choose each member's
// source: the note (`said`) if true, or aMule (`file`) if false.
static json_t *wanted(const json_t *file, const json_t *said, bool comment, bool rating)
{
    return json_pack("{sO,sO}", "comment", json_object_get(comment ? said : file, "comment"),
                     "rating", json_object_get(rating ? said : file, "rating"));
}

static bool goes_to_amule(enum opinion_change change)
{
    return change == OPINION_OF_NOTE || change == OPINION_OF_BOTH;
}

// Applies aMule's changed comment or rating to the user's note, and replaces `*said` with the
// comment and rating of the updated note.
static enum err take_from_amule(struct mule_sync *sync, const char *identity, const json_t *file,
                                const json_t *own, bool comment, bool rating, json_t **said,
                                struct errmsg *detail)
{
    json_t *now = NULL;
    enum err e = write_note(sync, file, own, comment, rating, detail);
    if (is_of_note(e)) {
        tell(sync, identity, "refused", file, *said, detail->text);
        return e;
    }
    if (e != ERR_OK)
        return e;
    e = look(sync, identity, &now, detail);
    json_decref(*said);
    *said = e == ERR_OK ? opinion_of_note(now) : wanted(file, file, false, false);
    json_decref(now);
    tell(sync, identity, "from_amule", file, *said, NULL);
    return e;
}

// Merges the changes to one file's comment and rating, from aMule to the note and back. Writes to
// aMule are recorded in `asked`, so that they can be verified afterwards.
static enum err step(struct mule_sync *sync, const char *identity, json_t *file, const json_t *own,
                     json_t *asked, struct errmsg *detail)
{
    const json_t *amule_then = mule_memory_of(&sync->memory, identity, "amule");
    const json_t *note_then = mule_memory_of(&sync->memory, identity, "note");
    json_t *said = opinion_of_note(own);
    enum opinion_change comment = opinion_compare("comment", file, amule_then, said, note_then);
    enum opinion_change rating = opinion_compare("rating", file, amule_then, said, note_then);
    json_t *merged = wanted(file, said, goes_to_amule(comment), goes_to_amule(rating));
    json_t *opinion = opinion_escaped(merged);
    // Also write to aMule if the user typed a comment there that needs escaping (mule_escape.h).
    bool to_amule =
        goes_to_amule(comment) || goes_to_amule(rating) || !opinion_is_same(opinion, merged);
    json_decref(merged);
    enum err e = ERR_OK;
    if (comment == OPINION_OF_MULE || rating == OPINION_OF_MULE)
        e = take_from_amule(sync, identity, file, own, comment == OPINION_OF_MULE,
                            rating == OPINION_OF_MULE, &said, detail);
    if (e == ERR_OK && to_amule) {
        bool both = comment == OPINION_OF_BOTH || rating == OPINION_OF_BOTH;
        e = sync->mule.transport->say(&sync->mule, identity, opinion, detail);
        members_put(asked, identity,
                    json_pack("{sO,sO,sb}", "opinion", opinion, "note", said, "both", both));
    } else if (e == ERR_OK) {
        mule_memory_set(&sync->memory, identity, file, said);
    }
    json_decref(opinion);
    json_decref(said);
    return is_of_note(e) ? ERR_OK : e;
}

// --- all files

// Clears the saved result of the last synchronization if aMule or the channel has lost all its
// comments and ratings, as after a reinstallation. The merge then copies them back from the other
// side, instead of treating the loss as deletions and propagating those.
static void forget_lost(struct mule_sync *sync, json_t *owns)
{
    const char *identity;
    json_t *file;
    unsigned had[2] = {0};
    unsigned has[2] = {0};
    json_object_foreach(sync->files, identity, file)
    {
        json_t *said = opinion_of_note(json_object_get(owns, identity));
        const json_t *now[2] = {file, said};
        const json_t *then[2] = {mule_memory_of(&sync->memory, identity, "amule"),
                                 mule_memory_of(&sync->memory, identity, "note")};
        for (size_t i = 0; i < 2 && json_is_true(json_object_get(file, "shared")); i++) {
            had[i] += !opinion_is_same(then[i], NULL);
            has[i] += !opinion_is_same(now[i], NULL);
        }
        json_decref(said);
    }
    if ((had[0] >= LOST_MIN && has[0] == 0) || (had[1] >= LOST_MIN && has[1] == 0))
        json_object_clear(sync->memory.files);
}

static enum err look_at_all(struct mule_sync *sync, json_t *owns, struct errmsg *detail)
{
    const char *identity;
    json_t *file;
    enum err e = ERR_OK;
    json_object_foreach(sync->files, identity, file)
    {
        json_t *own = NULL;
        e = look(sync, identity, &own, detail);
        if (own != NULL)
            members_put(owns, identity, own);
        if (e == ERR_OK && interrupt_seen())
            e = errmsg_set(detail, ERR_RETRY, "interrupted");
        if (e != ERR_OK)
            break;
    }
    return e;
}

// Verifies that aMule accepted a written comment and rating. If so, saves the file's current values
// as the base for the next merge. Otherwise reports the write as refused.
static void check_taken(struct mule_sync *sync, const char *identity, const json_t *asked,
                        const json_t *now)
{
    const json_t *then = json_object_get(sync->files, identity);
    const json_t *note = json_object_get(asked, "note");
    bool both = json_is_true(json_object_get(asked, "both"));
    if (now == NULL ||
        (opinion_is_same(now, then) && !opinion_is_same(now, json_object_get(asked, "opinion")))) {
        tell(sync, identity, "refused", then, note, "aMule did not accept the change");
        return;
    }
    mule_memory_set(&sync->memory, identity, now, note);
    tell(sync, identity, both ? "both_changed" : "to_amule", then, note, NULL);
}

static enum err look_again(struct mule_sync *sync, json_t *asked, struct errmsg *detail)
{
    json_t *files = json_object();
    const char *identity;
    json_t *one;
    enum err e = sync->mule.transport->list(&sync->mule, files, detail);
    if (e != ERR_OK) {
        json_decref(files);
        return e;
    }
    json_object_foreach(asked, identity, one)
        check_taken(sync, identity, one, json_object_get(files, identity));
    json_decref(sync->files);
    sync->files = files;
    return ERR_OK;
}

static enum err run_all(struct mule_sync *sync, struct errmsg *detail)
{
    json_t *owns = json_object();
    json_t *asked = json_object();
    const char *identity;
    json_t *file;
    enum err e = look_at_all(sync, owns, detail);
    if (e == ERR_OK)
        forget_lost(sync, owns);
    json_object_foreach(sync->files, identity, file)
    {
        if (e == ERR_OK && interrupt_seen())
            e = errmsg_set(detail, ERR_RETRY, "interrupted: completed changes were kept");
        if (e == ERR_OK && json_is_true(json_object_get(file, "shared")))
            e = step(sync, identity, file, json_object_get(owns, identity), asked, detail);
    }
    if (e == ERR_OK && json_object_size(asked) > 0)
        e = look_again(sync, asked, detail);
    json_decref(asked);
    json_decref(owns);
    return e;
}

// --- a run

enum err mule_sync_run(struct mule_sync *sync, bool *news, struct errmsg *detail)
{
    struct errmsg unsaved;
    json_t *server = NULL;
    json_t *files = json_object();
    *news = false;
    enum err e = client_ask_json(sync->client, METHOD_GET, "/v1/channels", NULL, &server, detail);
    if (e == ERR_OK)
        e = sync->mule.transport->list(&sync->mule, files, detail);
    if (e != ERR_OK || (json_equal(server, sync->server) && json_equal(files, sync->files))) {
        json_decref(server);
        json_decref(files);
        return e;
    }
    json_decref(sync->server);
    json_decref(sync->files);
    sync->server = server;
    sync->files = files;
    json_object_clear(sync->threads);
    *news = true;
    e = run_all(sync, detail);
    // After an error or a write, sync->files may hold changes that have not been merged. Drop the
    // cached channel list, so that the next synchronization does not conclude that nothing has
    // changed.
    if (e != ERR_OK || json_array_size(sync->events) > 0) {
        json_decref(sync->server);
        sync->server = NULL;
    }
    enum err saved = mule_memory_save(&sync->memory, e == ERR_OK ? detail : &unsaved);
    return e == ERR_OK ? saved : e;
}

static enum err ask_author(struct mule_sync *sync, struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err e = client_ask_json(sync->client, METHOD_GET, "/v1/channels", NULL, &answer, detail);
    const char *author = json_string_value(json_object_get(answer, "author"));
    if (e == ERR_OK && author == NULL)
        e = errmsg_set(detail, ERR_CORRUPT, "the server's response contains no author");
    else if (e == ERR_OK)
        sync->author = memory_copy(author, strlen(author) + 1);
    json_decref(answer);
    return e;
}

enum err mule_sync_begin(struct mule_sync *sync, struct client *client, const char *channel,
                         const struct mule_place *place, struct errmsg *detail)
{
    *sync = (struct mule_sync){.client = client,
                               .channel = channel,
                               .mule.place = *place,
                               .memory.lock = -1,
                               .threads = json_object(),
                               .events = json_array()};
    enum err e = annotation_check_channel(slice_of_text(channel), detail);
    if (e == ERR_OK)
        e = ask_author(sync, detail);
    if (e != ERR_OK)
        return e;
    const char *const names[] = {place->address, channel, sync->author};
    e = mule_memory_open(&sync->memory, names, detail);
    return e == ERR_OK ? mule_open(&sync->mule, client->timeout_ms, detail) : e;
}

void mule_sync_release(struct mule_sync *sync)
{
    if (sync->mule.transport != NULL)
        sync->mule.transport->close(&sync->mule);
    mule_memory_release(&sync->memory);
    json_decref(sync->server);
    json_decref(sync->files);
    json_decref(sync->threads);
    json_decref(sync->events);
    free(sync->author);
}
