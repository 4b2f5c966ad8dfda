#include "app/annotations/files/import_plan.h"

#include "app/annotations/annotation_content.h"
#include "app/annotations/files/draft.h"
#include "base/check.h"
#include "base/sha256.h"
#include "base/text.h"
#include "base/utf8.h"
#include "json/byte_keys.h"
#include "json/members.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    ENTRIES_PER_MEMORY_CHECK = 1024,
    // Distinguishes earlier imports from the user's edits. If a note changes in the imported file
    // but keeps its timestamp, the import dates it 1 ms after the stored version. An import may
    // therefore replace a stored version that is newer than the note by less than this window. Any
    // later version counts as the user's edit and is kept.
    REIMPORT_WINDOW_MS = 1000,
    // Creation times that differ by less than this are equal, because spreadsheets drop seconds.
    TIME_TOLERANCE_MS = 60 * 1000,
    // Time zones are whole steps from UTC, and at most 14 hours.
    ZONE_STEP_MS = 15 * 60 * 1000,
    ZONE_MS_MAX = 14 * 60 * 60 * 1000,
};

struct entry {
    struct annotation_id id;
    // The version of the annotation that the target channel already stores, if `is_stored` is set.
    bool is_stored;
    uint64_t stored_created_ms;
    uint64_t stored_modified_ms;
    uint64_t stored_content;
    uint64_t stored_likeness;
    // The version of the annotation in the imported file.
    uint8_t *value; // the encoded annotation, owned; NULL if the file does not have this id
    size_t value_bytes;
    size_t place;
    uint64_t likeness;
    bool has_time;
    bool has_local_time;
    bool is_brusio_export;
};

void import_plan_init(struct import_plan *plan, const uint8_t author[ANNOTATION_AUTHOR_BYTES],
                      struct slice channel, uint64_t now_ms)
{
    *plan = (struct import_plan){.channel = channel,
                                 .now_ms = now_ms,
                                 .indexes = json_object(),
                                 .present_ids = json_object()};
    struct import_report *report = &plan->report;
    report->left_out = json_array();
    report->private_notes = json_array();
    report->warnings = json_array();
    report->unused_fields = json_object();
    memcpy(plan->author, author, ANNOTATION_AUTHOR_BYTES);
    buf_init(&report->elsewhere, LINK_BYTES_MAX);
    buf_init(&plan->entries, SIZE_MAX / 2);
    buf_init(&plan->order, IMPORT_PLAN_ROWS_MAX * sizeof(size_t));
}

static size_t entry_count(const struct import_plan *plan)
{
    return plan->entries.length / sizeof(struct entry);
}

static struct entry *entry_at(const struct import_plan *plan, size_t index)
{
    return (struct entry *)(void *)plan->entries.bytes + index;
}

void import_plan_release(struct import_plan *plan)
{
    for (size_t i = 0; i < entry_count(plan); i++)
        free(entry_at(plan, i)->value);
    json_decref(plan->report.left_out);
    json_decref(plan->report.private_notes);
    json_decref(plan->report.warnings);
    json_decref(plan->report.unused_fields);
    json_decref(plan->indexes);
    json_decref(plan->present_ids);
    buf_release(&plan->report.elsewhere);
    buf_release(&plan->entries);
    buf_release(&plan->order);
}

void import_report_continuation(struct import_report *report, struct slice url)
{
    if (url.length == 0)
        return;
    importer_append(&report->elsewhere, url);
    import_losses_add(&report->losses, LOSS_PARTIAL_LISTING, 1,
                      "the document continues on a page that the file does not contain");
}

// Appends a sentence about one note to `list`, and returns it. The list owns the result.
static const char *report(const struct import_plan *plan, json_t *list, size_t place,
                          struct slice text)
{
    char line[512];
    snprintf(line, sizeof line, "%s %zu %.*s", plan->unit, place, (int)text.length,
             (const char *)text.bytes);
    utf8_mend(line);
    json_t *sentence = json_string(line);
    members_append(list, sentence);
    return json_string_value(sentence);
}

static void warn_of_loss(struct import_plan *plan, enum import_loss loss, size_t place,
                         struct slice text)
{
    import_losses_add(&plan->report.losses, loss, 1,
                      report(plan, plan->report.warnings, place, text));
}

static void warn(const struct import_plan *plan, size_t place, const char *text)
{
    report(plan, plan->report.warnings, place, slice_of_text(text));
}

// --- entries. A pointer to an entry is valid until the next one is added.

static struct entry *find_entry(const struct import_plan *plan, const struct annotation_id *id)
{
    const json_t *index = byte_keys_get(plan->indexes, slice_of(id, sizeof *id));
    return index != NULL ? entry_at(plan, (size_t)json_integer_value(index)) : NULL;
}

static struct entry *find_or_add_entry(struct import_plan *plan, const struct annotation_id *id)
{
    struct entry *entry = find_entry(plan, id);
    if (entry != NULL)
        return entry;
    size_t index = entry_count(plan);
    byte_keys_put(plan->indexes, slice_of(id, sizeof *id), json_integer((json_int_t)index));
    buf_append(&plan->entries, &(struct entry){.id = *id}, sizeof *entry);
    return entry_at(plan, index);
}

// Checks that there is enough memory to double the import plan's arrays and grow its hash table.
// The check runs once per ENTRIES_PER_MEMORY_CHECK entries.
static enum err check_memory(const struct import_plan *plan, size_t count, struct errmsg *problem)
{
    if (count % ENTRIES_PER_MEMORY_CHECK != 0)
        return ERR_OK;
    return source_check_memory(3 * plan->entries.length + 32 * count, problem);
}

static void set_value(struct entry *entry, const struct annotation *annotation)
{
    struct buf value;
    buf_init(&value, ANNOTATION_VALUE_BYTES_MAX);
    annotation_encode(&value, annotation);
    CHECK(!value.overflown);
    free(entry->value); // free after encoding, because `annotation` may point into the old value
    entry->value = memory_copy(value.bytes, value.length);
    entry->value_bytes = value.length;
    buf_release(&value);
}

static void get_value(const struct entry *entry, struct annotation *out)
{
    CHECK(annotation_decode(&entry->id, slice_of(entry->value, entry->value_bytes), out) == ERR_OK);
}

static struct slice fragment_of(struct slice link)
{
    const uint8_t *hash = memchr(link.bytes, '#', link.length);
    return hash != NULL ? slice_of(hash, link.length - (size_t)(hash - link.bytes))
                        : slice_of_text("");
}

// Returns a hash of the annotation's text and of its link's #fragment. Two imported rows with the
// same link and time are duplicates of one bookmark only if this hash is equal too.
static uint64_t likeness_of(const struct annotation *annotation)
{
    const struct slice pieces[] = {annotation->text, fragment_of(annotation->link)};
    struct sha256 hash = sha256_of_pieces(pieces, 2);
    uint64_t likeness;
    memcpy(&likeness, hash.bytes, sizeof likeness);
    return likeness;
}

enum err import_plan_add_stored(struct import_plan *plan, const struct annotation *stored,
                                struct errmsg *problem)
{
    bool has_comma = false;
    for (unsigned i = 0; i < stored->tag_count; i++)
        has_comma |= memchr(stored->tags[i].bytes, ',', stored->tags[i].length) != NULL;
    byte_keys_put(plan->present_ids, slice_of(&stored->id, sizeof stored->id),
                  json_boolean(has_comma));
    if (memcmp(stored->id.author, plan->author, sizeof plan->author) != 0)
        return check_memory(plan, json_object_size(plan->present_ids), problem);
    struct entry *entry = find_or_add_entry(plan, &stored->id);
    plan->has_stored = entry->is_stored = true;
    entry->stored_created_ms = stored->created_ms;
    entry->stored_modified_ms = stored->modified_ms;
    entry->stored_content = annotation_content_hash(stored);
    entry->stored_likeness = likeness_of(stored);
    return check_memory(plan, entry_count(plan), problem);
}

// --- ids

static struct annotation_id hash_id(const struct import_plan *plan, const struct slice *pieces,
                                    size_t count)
{
    struct annotation_id id;
    struct sha256 hash = sha256_of_pieces(pieces, count);
    memcpy(id.author, plan->author, sizeof id.author);
    memcpy(id.number, hash.bytes, sizeof id.number);
    return id;
}

// Converts a note's id in the imported file to an annotation id. A Brusio URN is parsed, and
// another program's id is hashed.
static struct annotation_id id_of_name(const struct import_plan *plan, struct slice name)
{
    const size_t skipped = strlen(ANNOTATION_URN);
    struct annotation_id id;
    if (text_begins(name, ANNOTATION_URN) &&
        annotation_id_parse(slice_of(name.bytes + skipped, name.length - skipped), &id) == ERR_OK)
        return id;
    return hash_id(plan, &name, 1);
}

static struct annotation_id as_own(const struct import_plan *plan, struct annotation_id id)
{
    bool is_own = memcmp(id.author, plan->author, sizeof id.author) == 0;
    return is_own ? id : annotation_id_adopted(plan->author, &id);
}

// How much of a note its id covers: the link, the creation time and the original author; also the
// text; also the link's #fragment. Each value is the number of pieces that are hashed.
enum id_basis { BY_TIME = 3, BY_TEXT = 4, BY_FRAGMENT = 5 };

static struct annotation_id derive_id(const struct import_plan *plan,
                                      const struct annotation *annotation, uint64_t created_ms,
                                      enum id_basis basis)
{
    uint8_t created[8];
    for (size_t i = 0; i < sizeof created; i++)
        created[i] = (uint8_t)(created_ms >> (8 * i));
    const struct slice pieces[] = {annotation_identity(annotation),
                                   slice_of(created, sizeof created), annotation->via,
                                   annotation->text, fragment_of(annotation->link)};
    return hash_id(plan, pieces, basis);
}

// Returns the stored entry whose id was derived from exactly this creation time and that has this
// text, or NULL.
static const struct entry *find_stored_at(const struct import_plan *plan,
                                          const struct annotation *annotation, uint64_t created_ms,
                                          uint64_t likeness)
{
    for (enum id_basis basis = BY_TIME; basis <= BY_FRAGMENT; basis++) {
        struct annotation_id id = derive_id(plan, annotation, created_ms, basis);
        const struct entry *entry = find_entry(plan, &id);
        if (entry == NULL && basis == BY_TIME)
            return NULL; // the other ids are used only when this one is taken
        if (entry != NULL && entry->stored_created_ms == created_ms &&
            entry->stored_likeness == likeness)
            return entry;
    }
    return NULL;
}

// Finds a stored note whose id was derived from a time without a zone, as the importing machine
// interpreted it. That zone is unknown, so this function tries every
// zone. In this machine's zone, it also finds a note whose text has changed.
static const struct entry *find_earlier_import(const struct import_plan *plan,
                                               const struct source_note *note,
                                               const struct annotation *annotation,
                                               uint64_t likeness)
{
    const struct entry *entry = find_stored_at(plan, annotation, note->created_ms, likeness);
    for (int64_t zone_ms = -ZONE_MS_MAX; zone_ms <= ZONE_MS_MAX && entry == NULL;
         zone_ms += ZONE_STEP_MS)
        entry =
            find_stored_at(plan, annotation, note->created_wall_ms + (uint64_t)zone_ms, likeness);
    if (entry != NULL)
        return entry;
    struct annotation_id id = derive_id(plan, annotation, note->created_ms, BY_TIME);
    entry = find_entry(plan, &id);
    return entry != NULL && entry->value == NULL && entry->stored_created_ms == note->created_ms
               ? entry
               : NULL;
}

// Derives an id for an imported note that has none. The id is a hash of the link, creation time and
// original author. If the note has no time or another row has that id, the hash also covers the
// text and, if necessary, the link's #fragment. Among these candidate ids, prefers one that already
// belongs to a note with the same text. Reordering the rows then does not change their ids.
static struct annotation_id choose_id(const struct import_plan *plan,
                                      const struct source_note *note,
                                      const struct annotation *annotation, uint64_t likeness)
{
    uint64_t created_ms = note->created_wall_ms != 0 ? note->created_wall_ms : note->created_ms;
    enum id_basis chosen = BY_FRAGMENT;
    for (enum id_basis basis = created_ms != 0 ? BY_TIME : BY_TEXT; basis <= BY_FRAGMENT; basis++) {
        struct annotation_id id = derive_id(plan, annotation, created_ms, basis);
        const struct entry *entry = find_entry(plan, &id);
        bool is_taken = entry != NULL && entry->value != NULL;
        if (entry != NULL && (is_taken ? entry->likeness : entry->stored_likeness) == likeness)
            return id;
        if (basis < chosen && !is_taken)
            chosen = basis;
    }
    const struct entry *earlier = plan->has_stored && note->created_wall_ms != 0
                                      ? find_earlier_import(plan, note, annotation, likeness)
                                      : NULL;
    return earlier != NULL ? earlier->id : derive_id(plan, annotation, created_ms, chosen);
}

// --- reading the file

// A bookmark that is in two folders becomes one note with the tags of both.
static void merge(struct import_plan *plan, struct entry *entry, size_t place,
                  const struct annotation *duplicate)
{
    struct annotation merged;
    char text[128];
    bool is_complete = true;
    get_value(entry, &merged);
    for (unsigned i = 0; i < duplicate->tag_count; i++)
        is_complete &= draft_add_tag(&merged, duplicate->tags[i]);
    if (!merged.has_rating) {
        merged.has_rating = duplicate->has_rating;
        merged.rating = duplicate->rating;
    }
    is_complete &= !duplicate->has_rating || duplicate->rating == merged.rating;
    set_value(entry, &merged);
    snprintf(text, sizeof text, "repeats %s %zu and is merged into it%s", plan->unit, entry->place,
             is_complete ? "" : "; a conflicting rating or excess tags are dropped");
    if (is_complete)
        warn(plan, place, text);
    else
        warn_of_loss(plan, LOSS_REPEATED_ITEM, place, slice_of_text(text));
}

// Returns whether importing an exported bookmark as `id` would duplicate its original, or split one
// of the original's tags at a comma.
static bool is_present(const struct import_plan *plan, const struct source_note *note,
                       const struct annotation_id *id)
{
    struct annotation_id original;
    if (annotation_id_parse(buf_slice(&note->original), &original) != ERR_OK)
        return false;
    const json_t *has_comma =
        byte_keys_get(plan->present_ids, slice_of(&original, sizeof original));
    return has_comma != NULL && (json_is_true(has_comma) || !annotation_id_equal(id, &original));
}

// Assigns the annotation's id and adds the annotation to the import plan. Returns false, and sets
// `reason`, if the note must be skipped.
static bool add(struct import_plan *plan, const struct source_note *note,
                struct annotation *annotation, struct errmsg *reason)
{
    struct errmsg problem = {""};
    uint64_t likeness = likeness_of(annotation);
    annotation->id = note->name.length > 0 ? as_own(plan, id_of_name(plan, buf_slice(&note->name)))
                                           : choose_id(plan, note, annotation, likeness);
    if (is_present(plan, note, &annotation->id)) {
        plan->report.present++;
        return true;
    }
    if (note->parent.length > 0)
        annotation->replies_to = id_of_name(plan, buf_slice(&note->parent));
    if (annotation_check(annotation, &problem) != ERR_OK) {
        errmsg_set(reason, ERR_INVALID, "is not a valid annotation: %.250s", problem.text);
        return false;
    }
    struct entry *entry = find_or_add_entry(plan, &annotation->id);
    if (entry->value != NULL && entry->likeness != likeness) {
        errmsg_set(reason, ERR_INVALID, "has the same id as %s %zu, but a different text",
                   plan->unit, entry->place);
        return false;
    }
    if (entry->value != NULL) {
        merge(plan, entry, note->place, annotation);
        return true;
    }
    size_t index = (size_t)(entry - entry_at(plan, 0));
    set_value(entry, annotation);
    entry->place = note->place;
    entry->likeness = likeness;
    entry->has_time = note->created_ms != 0 || note->modified_ms != 0;
    entry->has_local_time = note->has_local_time;
    entry->is_brusio_export = text_begins(buf_slice(&note->name), ANNOTATION_URN);
    buf_append(&plan->order, &index, sizeof index);
    plan->count++;
    return true;
}

static void report_all(struct import_plan *plan, size_t place, const struct buf *warnings)
{
    for (struct cursor in = cursor_of(buf_slice(warnings)); cursor_left(&in) > 0;) {
        enum import_loss loss = cursor_u8(&in);
        warn_of_loss(plan, loss, place, cursor_counted(&in));
    }
}

static void report_left_out(struct import_plan *plan, const struct source_note *note,
                            const char *reason)
{
    const char *line = report(plan, plan->report.left_out, note->place, slice_of_text(reason));
    // Firefox exports its own views, such as "Most Visited", as bookmarks.
    if (!text_begins(buf_slice(&note->link), "place:"))
        import_losses_add(&plan->report.losses,
                          draft_has_internal_link(note) ? LOSS_INTERNAL_LINK : LOSS_INVALID_ITEM, 1,
                          line);
}

// Converts a note to an annotation and adds it to the import plan. Returns false if the note is
// skipped.
static bool import_note(struct import_plan *plan, const struct source_note *note)
{
    struct draft draft;
    struct errmsg reason = {""};
    // Date a note without a timestamp REIMPORT_WINDOW_MS in the past. Otherwise the next import
    // could mistake an immediate edit by the user for an imported version, and overwrite the edit.
    uint64_t undated_ms =
        plan->now_ms > REIMPORT_WINDOW_MS ? plan->now_ms - REIMPORT_WINDOW_MS : plan->now_ms;
    draft_init(&draft, plan->channel);
    bool is_imported = draft_compose(&draft, note, plan->author, undated_ms, &reason) &&
                       add(plan, note, &draft.annotation, &reason);
    if (is_imported) {
        report_all(plan, note->place, &note->warnings);
        report_all(plan, note->place, &draft.warnings);
    } else {
        report_left_out(plan, note, reason.text);
    }
    draft_release(&draft);
    return is_imported;
}

static enum err take_note(void *context, const struct source_note *note, struct errmsg *problem)
{
    struct import_plan *plan = context;
    const char *privacy = plan->with_private ? NULL : draft_privacy_of(note);
    if (++plan->rows > IMPORT_PLAN_ROWS_MAX)
        return errmsg_set(problem, ERR_TOO_LARGE,
                          "the file has more than the limit of %d notes: split it",
                          IMPORT_PLAN_ROWS_MAX);
    if (privacy != NULL)
        report(plan, plan->report.private_notes, note->place, slice_of_text(privacy));
    else if (import_note(plan, note) && note->has_ambiguous_date)
        return errmsg_set(problem, ERR_INVALID,
                          "%s %zu has the ambiguous date \"%.*s\": pass --dates day-first or "
                          "--dates month-first",
                          plan->unit, note->place, (int)utf8_prefix(buf_slice(&note->bad_time), 64),
                          (const char *)note->bad_time.bytes);
    return check_memory(plan, plan->rows, problem);
}

// --- comparing with the channel

static uint64_t distance(uint64_t a, uint64_t b)
{
    return a > b ? a - b : b - a;
}

// Moves the times of an annotation, which the file has without a time zone, into the zone in which
// its stored version was imported.
static void adopt_stored_zone(const struct entry *entry, struct annotation *annotation)
{
    uint64_t apart_ms = distance(annotation->created_ms, entry->stored_created_ms);
    uint64_t modified_ms =
        entry->stored_created_ms + (annotation->modified_ms - annotation->created_ms);
    if (apart_ms > 2 * ZONE_MS_MAX || apart_ms % ZONE_STEP_MS != 0 ||
        modified_ms > ANNOTATION_TIME_MS_MAX)
        return;
    annotation->created_ms = entry->stored_created_ms;
    annotation->modified_ms = modified_ms;
}

// Decides whether the imported `annotation` should replace its stored version in the channel. If
// so, makes its modification time later than the stored one, because the server accepts only newer
// versions.
static void compare_with_stored(const struct import_plan *plan, const struct entry *entry,
                                struct annotation *annotation)
{
    if (!entry->has_time)
        annotation->created_ms = annotation->modified_ms = entry->stored_created_ms;
    else if (entry->has_local_time)
        adopt_stored_zone(entry, annotation);
    if (annotation_content_hash(annotation) == entry->stored_content &&
        distance(annotation->created_ms, entry->stored_created_ms) < TIME_TOLERANCE_MS)
        return;
    // A Brusio export has exact timestamps, so any later version in the channel was written after
    // the export.
    uint64_t window_ms = entry->is_brusio_export ? 1 : REIMPORT_WINDOW_MS;
    if (entry->stored_modified_ms >= annotation->modified_ms + window_ms ||
        entry->stored_modified_ms == ANNOTATION_TIME_MS_MAX) {
        warn(plan, entry->place, "differs from a newer version in the channel, which is kept");
        return;
    }
    if (annotation->modified_ms <= entry->stored_modified_ms)
        annotation->modified_ms = entry->stored_modified_ms + 1;
    warn(plan, entry->place, "has changed and replaces the version in the channel");
}

static struct entry *entry_in_order(const struct import_plan *plan, size_t position)
{
    size_t index;
    CHECK(position < plan->count);
    memcpy(&index, plan->order.bytes + position * sizeof index, sizeof index);
    return entry_at(plan, index);
}

// Resolves an imported annotation's reply parent, and compares the annotation with its stored
// version in the channel. Call it after the whole file is read, because a parent or a duplicate may
// come later in the file.
static void finish_entry(const struct import_plan *plan, struct entry *entry)
{
    struct annotation annotation;
    get_value(entry, &annotation);
    // Importing another author's annotation gives it a new id. If the parent of this reply was
    // imported that way, point the reply at the new id.
    if (annotation_is_reply(&annotation)) {
        struct annotation_id parent = as_own(plan, annotation.replies_to);
        if (find_entry(plan, &parent) != NULL && !annotation_id_equal(&parent, &entry->id))
            annotation.replies_to = parent;
    }
    if (entry->is_stored)
        compare_with_stored(plan, entry, &annotation);
    set_value(entry, &annotation);
}

static void report_lost_fields(struct import_report *report, json_t *fields)
{
    const char *name;
    const json_t *values;
    uint64_t count = 0;
    struct buf text;
    buf_init(&text, SIZE_MAX);
    json_object_foreach(fields, name, values)
    {
        buf_append_format(&text, "%s \"%s\"", count == 0 ? "these fields are not imported:" : ",",
                          name);
        count += (uint64_t)json_integer_value(values);
    }
    buf_append_u8(&text, 0);
    import_losses_add(&report->losses, LOSS_IGNORED_FIELD, count, (const char *)text.bytes);
    buf_release(&text);
}

enum err import_plan_take(struct import_plan *plan, const struct note_format *format,
                          const struct source_file *file, struct errmsg *problem)
{
    struct importer importer;
    plan->unit = format->unit;
    importer_init(&importer, take_note, plan);
    importer.date_order = plan->date_order;
    format->read(file, &importer);
    enum err e = importer.error;
    if (e != ERR_OK)
        *problem = importer.problem;
    import_report_continuation(&plan->report, buf_slice(&importer.elsewhere));
    report_lost_fields(&plan->report, importer.lost_fields);
    CHECK(json_object_update(plan->report.unused_fields, importer.unused_fields) == 0);
    importer_release(&importer);
    for (size_t i = 0; i < plan->count && e == ERR_OK; i++) {
        finish_entry(plan, entry_in_order(plan, i));
        e = check_memory(plan, i + 1, problem);
    }
    return e;
}

void import_plan_get(const struct import_plan *plan, size_t index, struct annotation *out)
{
    get_value(entry_in_order(plan, index), out);
}
