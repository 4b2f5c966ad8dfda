// Maps named fields to the parts of a note: CSV columns, JSON members and HTML attributes.
//
// Names are compared without case, spaces and punctuation, so "Date Added", "date_added" and
// "dateAdded" are the same field. A privacy mark takes effect in every function that takes a field.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_FOUND_FIELD_H
#define BRUSIO_APP_ANNOTATIONS_FILES_FOUND_FIELD_H

#include "app/annotations/files/found.h"

enum found_role {
    // A note has one of each. Of several candidates the best-known name wins.
    FOUND_LINK,
    FOUND_TITLE,
    FOUND_AUTHOR,
    FOUND_RATING,
    FOUND_CREATED,
    FOUND_MODIFIED,
    // All fields with these roles are stored.
    FOUND_QUOTE,
    FOUND_TEXT,
    FOUND_TAGS,
    FOUND_FOLDER,
    // Ids. Only Brusio's own are stored, because other programs merely number their rows.
    FOUND_ID,
    FOUND_PARENT,
    // Privacy marks.
    FOUND_PRIVATE,    // public only if empty or "no"
    FOUND_PUBLIC,     // public only if "yes"
    FOUND_VISIBILITY, // public only if "public"
    FOUND_PUBLISHED,  // like FOUND_PUBLIC, unless it is empty or a date
    FOUND_UNKNOWN,
};

enum found_role found_role_of(struct slice name);

bool found_role_is_mark(enum found_role role);

// Returns true if this field makes its note private.
bool found_field_is_private(struct slice name, struct slice value);
// Returns true if a member of the JSON object makes it, and all notes inside it, private.
bool found_object_is_private(json_t *object);

// Stores a field in the current note according to its name, or counts it as unused.
void found_add_field(struct found *found, struct slice name, struct slice value);
// Counts a field as unused, unless it is empty or a privacy mark.
void found_skip_field(struct found *found, struct slice name, struct slice value);

// The same for a JSON value of any type.
void found_add_member(struct found *found, const char *name, const json_t *value);
void found_skip_member(struct found *found, const char *name, const json_t *value);

// Calls `apply` for each member of `object`, except those in the NULL-terminated list `handled`.
void found_other_members(struct found *found, json_t *object, const char *const *handled,
                         void (*apply)(struct found *found, const char *name, const json_t *value));

// Returns false for null, "", [] and {}.
bool found_json_has_content(const json_t *value);

// Moves the winning single-valued fields into the note. Only found_end calls it.
void found_store_choices(struct found *found);

#endif
