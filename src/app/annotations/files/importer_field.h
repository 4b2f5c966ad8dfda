// Maps named fields to the parts of a note: CSV columns, JSON members and HTML attributes.
//
// Names are compared without case, spaces and punctuation, so "Date Added", "date_added" and
// "dateAdded" are the same field. A privacy flag ("mark" in identifiers) is a field such as
// "private" or "shared" that says who may read the note. The functions that skip a field apply
// these flags too.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_IMPORTER_FIELD_H
#define BRUSIO_APP_ANNOTATIONS_FILES_IMPORTER_FIELD_H

#include "app/annotations/files/importer.h"

enum field_role {
    // These parts of a note hold one value. If several input fields supply the same part, the field
    // listed first in names_of (importer_field.c) wins.
    FIELD_LINK,
    FIELD_TITLE,
    FIELD_AUTHOR,
    FIELD_RATING,
    FIELD_CREATED,
    FIELD_MODIFIED,
    // These parts of a note collect the values of all matching input fields.
    FIELD_QUOTE,
    FIELD_TEXT,
    FIELD_TAGS,
    FIELD_FOLDER,
    // Ids of the note and of the note that it replies to. Only Brusio URNs are stored, because
    // other programs merely number their rows.
    FIELD_ID,
    FIELD_PARENT,
    // Privacy flags. Each comment says which values leave the note public.
    FIELD_PRIVATE,    // public only if empty or "no"
    FIELD_PUBLIC,     // public only if "yes"
    FIELD_VISIBILITY, // public only if "public"
    FIELD_PUBLISHED,  // public only if "yes", empty or a date
    // The file comes from a password manager. Its notes are private even if the field is empty.
    FIELD_PASSWORD,
    FIELD_UNKNOWN,
};

enum field_role field_role_of(struct slice name);

bool field_role_is_mark(enum field_role role);

// Returns true if the field describes a note in the program that exported it, as an ID, an icon or
// a reading state does, and holds nothing that a person has written.
bool field_is_metadata(struct slice name);

// Returns true if this field makes its note private.
bool field_is_private(struct slice name, struct slice value);
// Returns true if a member of the JSON object makes it, and all notes inside it, private.
bool importer_object_is_private(json_t *object);

// Stores a field in the current note according to its name, or counts it as not imported.
void importer_add_field(struct importer *importer, struct slice name, struct slice value);
// Counts a field as not imported, unless it is empty. A privacy flag, such as "shared", is applied
// to the note instead.
void importer_skip_field(struct importer *importer, struct slice name, struct slice value);

// Like importer_add_field and importer_skip_field, for a JSON member of any type.
void importer_add_member(struct importer *importer, const char *name, const json_t *value);
void importer_skip_member(struct importer *importer, const char *name, const json_t *value);

// Calls `apply` for each member of `object`, except those in the NULL-terminated list `handled`.
void importer_other_members(struct importer *importer, json_t *object, const char *const *handled,
                            void (*apply)(struct importer *importer, const char *name,
                                          const json_t *value));

// Returns false for null, "", [] and {}.
bool importer_json_has_content(const json_t *value);

// Copies the best input field into each single-valued part of the current note, such as its link or
// title. Only importer_end calls this function.
void importer_store_choices(struct importer *importer);

#endif
