#include "app/annotations/files/importer_field.h"

#include "base/text.h"
#include "json/members.h"

#include <stdio.h>

enum { WORD_BYTES = 64, NUMBER_BYTES = 32 };

_Static_assert(FIELD_MODIFIED + 1 == IMPORTER_CHOICES, "each single-valued role has a choice");

// Lists the input fields that can supply each part of a note. Each name is in the form that
// `normalize` produces, with a space on both sides. If several fields supply a single-valued part,
// such as the link, the first one listed wins.
static const char *const names_of[FIELD_UNKNOWN] = {
    [FIELD_LINK] = " url link uri href address adresse website webaddress pageurl ",
    [FIELD_TITLE] = " title page pagetitle websitetitle name titel titre ",
    [FIELD_AUTHOR] = " author user ",
    [FIELD_RATING] = " rating stars bewertung ",
    [FIELD_CREATED] = " dateadded adddate createdat creationdate savedat created addedat timeadded "
                      "timestamp date saveddate datecreated added time datum ",
    [FIELD_MODIFIED] = " lastmodified datemodified updatedat modified modifiedat updated ",
    [FIELD_QUOTE] = " quote quotes quotedescription selection highlight highlights annotations "
                    "excerpt zitat ",
    [FIELD_TEXT] = " comment comments body text note notes description extended remark remarks "
                   "review kommentar notiz beschreibung ",
    [FIELD_TAGS] = " tags tag labels documenttags keywords tagnames ",
    [FIELD_FOLDER] = " folder folders category categories collection ordner kategorie ",
    [FIELD_ID] = " id ",
    [FIELD_PARENT] = " replyto ",
    [FIELD_PUBLIC] = " share isshared visible isvisible \xc3\xb6"
                     "ffentlich \xc3\x96"
                     "ffentlich geteilt ",
    [FIELD_VISIBILITY] = " visibility privacy access audience sharing permission permissions "
                         "sichtbarkeit ",
    [FIELD_PUBLISHED] = " published ispublished publish ",
    [FIELD_PASSWORD] = " pass pwd pw ",
};

// The metadata in the exports of browsers, bookmark services, Hypothesis and W3C annotation tools.
static const char metadata_names[] =
    // identifiers and versions
    " guid uuid uid hash meta slug index cursor typecode root parent parentid collectionid "
    "createdbyid userid hashedurl indexversion metainfo synctransactionversion canonical links "
    "consumer generator generated via groupid urnbrusioproof "
    // icons and previews
    "icon iconuri iconurl iconweight favicon color cover thumbnail image imageurl preview "
    "previewpicture previewsize webslice islivepreview feedurl pdf readable monolith "
    // the state of the reading list
    "toread unread read seen status state location readingprogress archived isarchived starred "
    "isstarred starredat favorite favourite flagged moderation moderationstatus actions aitagged "
    "clientside lastvisit lastvisited datelastused lastpreserved importdate archivedat annos "
    // properties of the linked page
    "type format mimetype language charset lastcharset domain domainname readingtime wordcount "
    "httpstatus headers publishedat publishedby givenurl originurl document page "
    // the presentation of a note, its author's profile, and the position of a quotation
    "selector ranges startoffset endoffset prefix suffix scope styleclass stylesheet renderedvia "
    "textdirection processinglanguage accessibility purpose userinfo username useremail mentions ";

static const char *const password_stems[] = {"passwor",    "passwd",   "passphrase", "kennwort",
                                             "motdepasse", "contrase", "wachtwoord"};

// These substrings identify privacy flags: fields that say who may read a note. They apply only to
// field names that are not in names_of.
static const char *const private_stems[] = {"priv",         "secret",    "hidden",
                                            "confidential", "geheim",    "vertrau",
                                            "unlisted",     "nonpublic", "notpublic"};
static const char *const public_stems[] = {"public", "shared"};
// Exceptions to public_stems. A field name such as "publication" or "shared_url" says nothing about
// who may read the note.
static const char *const not_mark_stems[] = {"publicat", "date", "url"};

static const char yes_words[] = " 1 true yes y t x on ja wahr oui vrai si s\xc3\xad verdadero vero "
                                "public shared ";
static const char no_words[] = " 0 false no n f off nein falsch non faux falso public ";
static const char public_words[] = " public everyone world \xc3\xb6"
                                   "ffentlich ";
static const char private_words[] = " private privat confidential ";

// Copies `text` to `out` in lower case, dropping whitespace and punctuation. Adds one space at each
// end.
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
    value = text_trim(value);
    normalize(value, word);
    // The length check rejects values from which `normalize` removed punctuation: "-1" is not "1".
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

static enum field_role look_up(struct slice name, size_t *rank)
{
    char word[WORD_BYTES];
    normalize(name, word);
    *rank = 0;
    for (enum field_role role = 0; role < FIELD_UNKNOWN; role++) {
        const char *match = names_of[role] != NULL ? strstr(names_of[role], word) : NULL;
        if (match != NULL) {
            *rank = (size_t)(match - names_of[role]);
            return role;
        }
    }
    if (CONTAINS_ANY(word, password_stems))
        return FIELD_PASSWORD;
    if (CONTAINS_ANY(word, private_stems))
        return FIELD_PRIVATE;
    return CONTAINS_ANY(word, public_stems) && !CONTAINS_ANY(word, not_mark_stems) ? FIELD_PUBLIC
                                                                                   : FIELD_UNKNOWN;
}

enum field_role field_role_of(struct slice name)
{
    size_t rank;
    return look_up(name, &rank);
}

bool field_is_metadata(struct slice name)
{
    char word[WORD_BYTES];
    normalize(name, word);
    switch (field_role_of(name)) {
    case FIELD_ID:
    case FIELD_AUTHOR:   // that of the linked page
    case FIELD_CREATED:  // a further timestamp
    case FIELD_MODIFIED: // the same
    case FIELD_FOLDER:   // a built-in one
    case FIELD_PUBLISHED:
    case FIELD_PASSWORD:
        return true;
    default:
        return strstr(metadata_names, word) != NULL;
    }
}

// --- privacy

bool field_role_is_mark(enum field_role role)
{
    return role == FIELD_PRIVATE || role == FIELD_PUBLIC || role == FIELD_VISIBILITY;
}

static bool looks_like_date(struct slice value)
{
    size_t digits = 0;
    for (size_t i = 0; i < value.length; i++)
        digits += text_is_digit(value.bytes[i]);
    return digits >= 4;
}

static bool is_private(enum field_role role, struct slice value)
{
    value = text_trim(value);
    switch (role) {
    case FIELD_PRIVATE:
        return value.length > 0 && !is_one_of(value, no_words);
    case FIELD_PUBLIC:
        return !is_one_of(value, yes_words);
    case FIELD_VISIBILITY:
        return !is_one_of(value, public_words);
    case FIELD_PUBLISHED:
        return value.length > 0 && !is_one_of(value, yes_words) && !looks_like_date(value);
    case FIELD_UNKNOWN: // a field such as "Status" can have the value "private"
        return is_one_of(value, private_words);
    default:
        return false;
    }
}

bool field_is_private(struct slice name, struct slice value)
{
    return is_private(field_role_of(name), value);
}

bool importer_json_has_content(const json_t *value)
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
        return slice_of_text(importer_json_has_content(value) ? "..." : "");
    return slice_of_text(room);
}

// Returns true if everybody may read a Hypothesis note. Hypothesis lists a note's readers in
// {"permissions": {"read": [...]}}.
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
    return !is_world_readable(value) && field_is_private(slice_of_text(name), text_of(value, room));
}

bool importer_object_is_private(json_t *object)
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

void importer_skip_field(struct importer *importer, struct slice name, struct slice value)
{
    enum field_role role = field_role_of(name);
    importer->note.is_private |= is_private(role, value);
    importer->note.has_password |= role == FIELD_PASSWORD;
    if (!field_role_is_mark(role) && text_trim(value).length > 0)
        importer_count_unused(importer, name);
}

static void choose(struct importer *importer, struct importer_choice *choice, size_t rank,
                   struct slice name, struct slice value)
{
    bool is_better = choice->value.length == 0 || rank < choice->rank;
    if (choice->value.length > 0 && !slice_equal(buf_slice(&choice->value), value))
        importer_count_unused(importer, is_better ? buf_slice(&choice->name) : name);
    if (!is_better)
        return;
    choice->rank = rank;
    buf_clear(&choice->name);
    buf_clear(&choice->value);
    importer_append(&choice->name, name);
    importer_append(&choice->value, value);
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

// Stores a quotation, comment, tag list, folder or id in the current note. Returns false if it
// ignores the value, such as another program's id or a field of any other kind.
static bool store(struct importer *importer, enum field_role role, struct slice value)
{
    struct source_note *note = &importer->note;
    struct buf *text = role == FIELD_QUOTE ? &note->quote : &note->text;
    struct buf *id = role == FIELD_ID ? &note->name : &note->parent;
    switch (role) {
    case FIELD_QUOTE:
    case FIELD_TEXT:
        if (!slice_equal(buf_slice(text), value))
            importer_append_line(text, value);
        return true;
    case FIELD_TAGS:
        if (!slice_equal(value, slice_of_text("no_tag"))) // Diigo writes this for "no tags"
            importer_add_tags(importer, value);
        return true;
    case FIELD_FOLDER:
        // These folders are built into Instapaper and Raindrop, so they do not become tags.
        if (is_one_of(value, " unread archive starred unsorted "))
            return false;
        importer_add_tag(importer, value);
        return true;
    case FIELD_ID:
    case FIELD_PARENT:
        if (id->length > 0 || !text_begins(text_trim(value), ANNOTATION_URN))
            return false;
        importer_append(id, text_trim(value));
        return true;
    default:
        return false;
    }
}

void importer_add_field(struct importer *importer, struct slice name, struct slice value)
{
    size_t rank;
    enum field_role role = look_up(name, &rank);
    struct slice trimmed = text_trim(value);
    if (role <= FIELD_MODIFIED && trimmed.length > 0 && !is_page_number(name, trimmed))
        choose(importer, &importer->choices[role], rank, name, trimmed);
    else if (value.length == 0 || !store(importer, role, value))
        importer_skip_field(importer, name, value);
}

void importer_store_choices(struct importer *importer)
{
    struct source_note *note = &importer->note;
    const struct importer_choice *choices = importer->choices;
    importer_append(&note->link, buf_slice(&choices[FIELD_LINK].value));
    importer_append(&note->title, buf_slice(&choices[FIELD_TITLE].value));
    importer_append(&note->via, buf_slice(&choices[FIELD_AUTHOR].value));
    if (choices[FIELD_RATING].value.length > 0)
        importer_parse_rating(importer, buf_slice(&choices[FIELD_RATING].value));
    struct loose_time created = importer_read_time(importer, &choices[FIELD_CREATED].value);
    struct loose_time modified = importer_read_time(importer, &choices[FIELD_MODIFIED].value);
    if (created.unix_ms != 0)
        note->created_ms = created.unix_ms;
    if (modified.unix_ms != 0)
        note->modified_ms = modified.unix_ms;
    note->created_wall_ms = created.wall_ms;
    note->has_local_time = (created.unix_ms != 0 ? created : modified).wall_ms != 0;
}

// --- JSON members

void importer_skip_member(struct importer *importer, const char *name, const json_t *value)
{
    char room[NUMBER_BYTES];
    if (!is_world_readable(value))
        importer_skip_field(importer, slice_of_text(name), text_of(value, room));
}

// Adds one element of a list of tags, folders, comments or highlights.
static void add_element(struct importer *importer, const char *name, enum field_role role,
                        const json_t *element)
{
    char room[NUMBER_BYTES];
    if (json_is_object(element) && (role == FIELD_TAGS || role == FIELD_FOLDER)) {
        const char *label = members_have(element, "name")    ? "name"
                            : members_have(element, "title") ? "title"
                                                             : "label";
        element = members_have(element, label) ? json_object_get(element, label) : element;
    }
    if (json_is_object(element) || json_is_array(element))
        importer_skip_member(importer, name, element);
    else if (role == FIELD_TAGS)
        importer_add_tag(importer, text_of(element, room));
    else
        importer_add_field(importer, slice_of_text(name), text_of(element, room));
}

void importer_add_member(struct importer *importer, const char *name, const json_t *value)
{
    char room[NUMBER_BYTES];
    enum field_role role = field_role_of(slice_of_text(name));
    bool is_list = role >= FIELD_QUOTE && role <= FIELD_FOLDER;
    if (is_list && json_is_array(value)) {
        for (size_t i = 0; i < json_array_size(value); i++)
            add_element(importer, name, role, json_array_get(value, i));
    } else if (is_list && json_is_object(value)) {
        add_element(importer, name, role, value);
    } else if (json_is_string(value) || json_is_number(value)) {
        importer_add_field(importer, slice_of_text(name), text_of(value, room));
    } else {
        importer_skip_member(importer, name, value);
    }
}

void importer_other_members(struct importer *importer, json_t *object, const char *const *handled,
                            void (*apply)(struct importer *importer, const char *name,
                                          const json_t *value))
{
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value)
    {
        size_t i = 0;
        while (handled[i] != NULL && strcmp(handled[i], name) != 0)
            i++;
        if (handled[i] == NULL)
            apply(importer, name, value);
    }
}
