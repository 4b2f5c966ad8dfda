// Maps named fields to the parts of a note: CSV columns, JSON members and HTML attributes.
//
// Names are compared without case, spaces and punctuation, so "Date Added", "date_added" and
// "dateAdded" are the same field. A privacy mark takes effect in every function that takes a field.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_IMPORTER_FIELD_H
#define BRUSIO_APP_ANNOTATIONS_FILES_IMPORTER_FIELD_H

#include "app/annotations/files/importer.h"

enum field_role {
    // A note has one of each. Of several candidates the best-known name wins.
    FIELD_LINK,
    FIELD_TITLE,
    FIELD_AUTHOR,
    FIELD_RATING,
    FIELD_CREATED,
    FIELD_MODIFIED,
    // All fields with these roles are stored.
    FIELD_QUOTE,
    FIELD_TEXT,
    FIELD_TAGS,
    FIELD_FOLDER,
    // Ids. Only Brusio's own are stored, because other programs merely number their rows.
    FIELD_ID,
    FIELD_PARENT,
    // Privacy marks.
    FIELD_PRIVATE,    // public only if empty or "no"
    FIELD_PUBLIC,     // public only if "yes"
    FIELD_VISIBILITY, // public only if "public"
    FIELD_PUBLISHED,  // like FIELD_PUBLIC, unless it is empty or a date
    FIELD_UNKNOWN,
};

enum field_role field_role_of(struct slice name);

bool field_role_is_mark(enum field_role role);

// Returns true if this field makes its note private.
bool field_is_private(struct slice name, struct slice value);
// Returns true if a member of the JSON object makes it, and all notes inside it, private.
bool importer_object_is_private(json_t *object);

// Stores a field in the current note according to its name, or counts it as unused.
void importer_add_field(struct importer *importer, struct slice name, struct slice value);
// Counts a field as unused, unless it is empty or a privacy mark.
void importer_skip_field(struct importer *importer, struct slice name, struct slice value);

// The same for a JSON value of any type.
void importer_add_member(struct importer *importer, const char *name, const json_t *value);
void importer_skip_member(struct importer *importer, const char *name, const json_t *value);

// Calls `apply` for each member of `object`, except those in the NULL-terminated list `handled`.
void importer_other_members(struct importer *importer, json_t *object, const char *const *handled,
                            void (*apply)(struct importer *importer, const char *name,
                                          const json_t *value));

// Returns false for null, "", [] and {}.
bool importer_json_has_content(const json_t *value);

// Moves the winning single-valued fields into the note. Only importer_end calls it.
void importer_store_choices(struct importer *importer);

#endif
