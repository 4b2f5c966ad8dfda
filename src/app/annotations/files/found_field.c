#include "app/annotations/files/found_field.h"

#include "base/charset.h"
#include "base/text.h"
#include "json/members.h"

#include <stdio.h>

enum { WORD_BYTES = 64, NUMBER_BYTES = 32 };

_Static_assert(FOUND_MODIFIED + 1 == FOUND_CHOICES, "each single-valued role has a choice");

// Normalized names, each between spaces. Earlier names are preferred.
static const char *const names_of[FOUND_UNKNOWN] = {
    [FOUND_LINK] = " url link uri href address adresse website webaddress pageurl ",
    [FOUND_TITLE] = " title page pagetitle websitetitle name titel titre ",
    [FOUND_AUTHOR] = " author user ",
    [FOUND_RATING] = " rating stars bewertung ",
    [FOUND_CREATED] = " dateadded adddate createdat creationdate savedat created addedat timeadded "
                      "timestamp date saveddate datecreated added time datum ",
    [FOUND_MODIFIED] = " lastmodified datemodified updatedat modified modifiedat updated ",
    [FOUND_QUOTE] = " quote quotes quotedescription selection highlight highlights annotations "
                    "excerpt zitat ",
    [FOUND_TEXT] = " comment comments body text note notes description extended remark remarks "
                   "review kommentar notiz beschreibung ",
    [FOUND_TAGS] = " tags tag labels documenttags keywords tagnames ",
    [FOUND_FOLDER] = " folder folders category categories collection ordner kategorie ",
    [FOUND_ID] = " id ",
    [FOUND_PARENT] = " replyto ",
    [FOUND_PUBLIC] = " share isshared visible isvisible \xc3\xb6"
                     "ffentlich \xc3\x96"
                     "ffentlich geteilt ",
    [FOUND_VISIBILITY] = " visibility privacy access audience sharing permission permissions "
                         "sichtbarkeit ",
    [FOUND_PUBLISHED] = " published ispublished publish ",
};

// A name that is not listed above is a privacy mark if it contains one of these.
static const char *const private_stems[] = {"priv",         "secret",    "hidden",
                                            "confidential", "geheim",    "vertrau",
                                            "unlisted",     "nonpublic", "notpublic"};
static const char *const public_stems[] = {"public", "shared"};
// These fields describe a publication or a share link, not who may read the note.
static const char *const not_mark_stems[] = {"publicat", "date", "url"};

static const char yes_words[] = " 1 true yes y t x on ja wahr oui vrai si s\xc3\xad verdadero vero "
                                "public shared ";
static const char no_words[] = " 0 false no n f off nein falsch non faux falso public ";
static const char public_words[] = " public everyone world \xc3\xb6"
                                   "ffentlich ";
static const char private_words[] = " private privat confidential ";

// Writes `text` in lower case without spaces and punctuation, between two spaces.
static void normalize(struct slice text, char out[WORD_BYTES])
{
    size_t length = 0;
    out[length++] = ' ';
    for (size_t i = 0; i < text.length && length < WORD_BYTES - 2; i++)
        if (text.bytes[i] != 0 && strchr(" \t\r\n_-/.:?", text.bytes[i]) == NULL)
            out[length++] = (char)text_lower(text.bytes[i]);
    out[length++] = ' ';
    out[length] = '\0';
}

static bool is_one_of(struct slice value, const char *words)
{
    char word[WORD_BYTES];
    value = charset_trim(value);
    normalize(value, word);
    // Punctuation is significant in a value: "-1" is not "1".
    return strlen(word) == value.length + 2 && strstr(words, word) != NULL;
}

static bool contains_any(const char *word, const char *const *stems, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strstr(word, stems[i]) != NULL)
            return true;
    return false;
}

#define CONTAINS_ANY(word, stems) contains_any(word, stems, sizeof(stems) / sizeof *(stems))

static enum found_role look_up(struct slice name, size_t *rank)
{
    char word[WORD_BYTES];
    normalize(name, word);
    *rank = 0;
    for (enum found_role role = 0; role < FOUND_UNKNOWN; role++) {
        const char *match = names_of[role] != NULL ? strstr(names_of[role], word) : NULL;
        if (match != NULL) {
            *rank = (size_t)(match - names_of[role]);
            return role;
        }
    }
    if (CONTAINS_ANY(word, private_stems))
        return FOUND_PRIVATE;
    return CONTAINS_ANY(word, public_stems) && !CONTAINS_ANY(word, not_mark_stems) ? FOUND_PUBLIC
                                                                                   : FOUND_UNKNOWN;
}

enum found_role found_role_of(struct slice name)
{
    size_t rank;
    return look_up(name, &rank);
}

// --- privacy

bool found_role_is_mark(enum found_role role)
{
    return role == FOUND_PRIVATE || role == FOUND_PUBLIC || role == FOUND_VISIBILITY;
}

static bool looks_like_date(struct slice value)
{
    size_t digits = 0;
    for (size_t i = 0; i < value.length; i++)
        digits += text_is_digit(value.bytes[i]);
    return digits >= 4;
}

static bool is_private(enum found_role role, struct slice value)
{
    value = charset_trim(value);
    switch (role) {
    case FOUND_PRIVATE:
        return value.length > 0 && !is_one_of(value, no_words);
    case FOUND_PUBLIC:
        return !is_one_of(value, yes_words);
    case FOUND_VISIBILITY:
        return !is_one_of(value, public_words);
    case FOUND_PUBLISHED:
        return value.length > 0 && !is_one_of(value, yes_words) && !looks_like_date(value);
    case FOUND_UNKNOWN: // for example, a column "Status"
        return is_one_of(value, private_words);
    default:
        return false;
    }
}

bool found_field_is_private(struct slice name, struct slice value)
{
    return is_private(found_role_of(name), value);
}

bool found_json_has_content(const json_t *value)
{
    return json_is_number(value) || json_is_boolean(value) || json_string_length(value) > 0 ||
           json_array_size(value) > 0 || json_object_size(value) > 0;
}

// Returns a scalar as text, and a placeholder for a non-empty array or object.
static struct slice text_of(const json_t *value, char room[NUMBER_BYTES])
{
    if (json_is_string(value))
        return slice_of_json(value);
    if (json_is_boolean(value))
        return slice_of_text(json_is_true(value) ? "true" : "false");
    if (json_is_integer(value))
        snprintf(room, NUMBER_BYTES, "%lld", (long long)json_integer_value(value));
    else if (json_is_real(value))
        snprintf(room, NUMBER_BYTES, "%.16g", json_real_value(value));
    else
        return slice_of_text(found_json_has_content(value) ? "..." : "");
    return slice_of_text(room);
}

// Hypothesis lists the readers of a note in {"permissions": {"read": [...]}}.
static bool is_world_readable(const json_t *permissions)
{
    const json_t *readers = json_object_get(permissions, "read");
    for (size_t i = 0; i < json_array_size(readers); i++)
        if (slice_equal(slice_of_json(json_array_get(readers, i)),
                        slice_of_text("group:__world__")))
            return true;
    return false;
}

static bool member_is_private(const char *name, const json_t *value)
{
    char room[NUMBER_BYTES];
    return !is_world_readable(value) &&
           found_field_is_private(slice_of_text(name), text_of(value, room));
}

bool found_object_is_private(json_t *object)
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        if (member_is_private(name, value))
            return true;
    }
    return false;
}

// --- fields

void found_skip_field(struct found *found, struct slice name, struct slice value)
{
    enum found_role role = found_role_of(name);
    found->note.is_private |= is_private(role, value);
    if (!found_role_is_mark(role) && charset_trim(value).length > 0)
        found_count_unused(found, name);
}

static void choose(struct found *found, struct found_choice *choice, size_t rank, struct slice name,
                   struct slice value)
{
    bool is_better = choice->value.length == 0 || rank < choice->rank;
    if (choice->value.length > 0 && !slice_equal(buf_slice(&choice->value), value))
        found_count_unused(found, is_better ? buf_slice(&choice->name) : name);
    if (!is_better)
        return;
    choice->rank = rank;
    buf_clear(&choice->name);
    buf_clear(&choice->value);
    found_append(&choice->name, name);
    found_append(&choice->value, value);
}

static bool is_page_number(struct slice name, struct slice value)
{
    if (!is_one_of(name, " page "))
        return false;
    for (size_t i = 0; i < value.length; i++)
        if (strchr("0123456789ivxl-., ", text_lower(value.bytes[i])) == NULL)
            return false;
    return true;
}

// Returns false if the value does not fit the role.
static bool store(struct found *found, enum found_role role, struct slice value)
{
    struct found_note *note = &found->note;
    struct buf *text = role == FOUND_QUOTE ? &note->quote : &note->text;
    struct buf *id = role == FOUND_ID ? &note->name : &note->parent;
    switch (role) {
    case FOUND_QUOTE:
    case FOUND_TEXT:
        if (!slice_equal(buf_slice(text), value))
            found_append_line(text, value);
        return true;
    case FOUND_TAGS:
        if (!slice_equal(value, slice_of_text("no_tag"))) // Diigo's placeholder
            found_add_tags(found, value);
        return true;
    case FOUND_FOLDER:
        // Instapaper and Raindrop create these folders themselves.
        if (is_one_of(value, " unread archive starred unsorted "))
            return false;
        found_add_tag(found, value);
        return true;
    case FOUND_ID:
    case FOUND_PARENT:
        if (id->length > 0 || !text_begins(charset_trim(value), FOUND_ANNOTATION_URN))
            return false;
        found_append(id, charset_trim(value));
        return true;
    default:
        return false;
    }
}

void found_add_field(struct found *found, struct slice name, struct slice value)
{
    size_t rank;
    enum found_role role = look_up(name, &rank);
    struct slice trimmed = charset_trim(value);
    if (role <= FOUND_MODIFIED && trimmed.length > 0 && !is_page_number(name, trimmed))
        choose(found, &found->choices[role], rank, name, trimmed);
    else if (value.length == 0 || !store(found, role, value))
        found_skip_field(found, name, value);
}

void found_store_choices(struct found *found)
{
    struct found_note *note = &found->note;
    const struct found_choice *choices = found->choices;
    found_append(&note->link, buf_slice(&choices[FOUND_LINK].value));
    found_append(&note->title, buf_slice(&choices[FOUND_TITLE].value));
    found_append(&note->via, buf_slice(&choices[FOUND_AUTHOR].value));
    if (choices[FOUND_RATING].value.length > 0)
        found_parse_rating(found, buf_slice(&choices[FOUND_RATING].value));
    found_set_time(found, &note->created_ms, buf_slice(&choices[FOUND_CREATED].value));
    found_set_time(found, &note->modified_ms, buf_slice(&choices[FOUND_MODIFIED].value));
}

// --- JSON members

void found_skip_member(struct found *found, const char *name, const json_t *value)
{
    char room[NUMBER_BYTES];
    if (!is_world_readable(value))
        found_skip_field(found, slice_of_text(name), text_of(value, room));
}

// Adds one element of a list of tags, folders, comments or highlights.
static void add_element(struct found *found, const char *name, enum found_role role,
                        const json_t *element)
{
    char room[NUMBER_BYTES];
    if (json_is_object(element) && (role == FOUND_TAGS || role == FOUND_FOLDER)) {
        const char *label = members_have(element, "name")    ? "name"
                            : members_have(element, "title") ? "title"
                                                             : "label";
        element = members_have(element, label) ? json_object_get(element, label) : element;
    }
    if (json_is_object(element) || json_is_array(element))
        found_skip_member(found, name, element);
    else if (role == FOUND_TAGS)
        found_add_tag(found, text_of(element, room));
    else
        found_add_field(found, slice_of_text(name), text_of(element, room));
}

void found_add_member(struct found *found, const char *name, const json_t *value)
{
    char room[NUMBER_BYTES];
    enum found_role role = found_role_of(slice_of_text(name));
    bool is_list = role >= FOUND_QUOTE && role <= FOUND_FOLDER;
    if (is_list && json_is_array(value)) {
        for (size_t i = 0; i < json_array_size(value); i++)
            add_element(found, name, role, json_array_get(value, i));
    } else if (is_list && json_is_object(value)) {
        add_element(found, name, role, value);
    } else if (json_is_string(value) || json_is_number(value)) {
        found_add_field(found, slice_of_text(name), text_of(value, room));
    } else {
        found_skip_member(found, name, value);
    }
}

void found_other_members(struct found *found, json_t *object, const char *const *handled,
                         void (*apply)(struct found *found, const char *name, const json_t *value))
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        size_t i = 0;
        while (handled[i] != NULL && strcmp(handled[i], name) != 0)
            i++;
        if (handled[i] == NULL)
            apply(found, name, value);
    }
}
