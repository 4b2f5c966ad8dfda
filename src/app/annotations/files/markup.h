// Reads HTML in bookmark files and annotation bodies, using the Gumbo HTML5 parser.
//
// Gumbo never sees a whole file, for two reasons. Exporters leave `<` and `&` in people's text
// unescaped, so a conforming parser merges one bookmark into the next, even a private one. Gumbo
// also takes quadratic time in the nesting depth and in the number of attributes. This module
// therefore locates the tags itself, escapes whatever only resembles markup, and passes Gumbo one
// bounded fragment at a time. All functions accept any bytes and take linear time.
#ifndef BRUSIO_APP_ANNOTATIONS_FILES_MARKUP_H
#define BRUSIO_APP_ANNOTATIONS_FILES_MARKUP_H

#include "base/buf.h"

// The position of a tag or an HTML comment in a text.
struct markup_tag {
    size_t begin;
    size_t end;
    char name[16]; // in lower case, such as "dt" or "/dl"; "!" for a comment or doctype
    bool has_attributes;
    bool is_damaged; // the tag is not closed properly; `end` is just past its name
};

// Finds the first HTML tag at or after `from`. Returns false if there is none.
bool markup_next_tag(struct slice html, size_t from, struct markup_tag *out);

// Returns true if the tag's name is in `names`, a list with a space around each name.
bool markup_tag_is(const struct markup_tag *tag, const char *names);

// Calls `visit` with the lower-case name and the decoded value of each attribute of a tag, which
// must not be damaged. The name and value are valid only during the call.
typedef void markup_visit(void *context, struct slice name, struct slice value);
void markup_visit_attributes(struct slice html, const struct markup_tag *tag, markup_visit *visit,
                             void *context);

// Appends the plain text of an HTML fragment, as much as fits. Block elements become line breaks,
// and a link is followed by its URL in parentheses.
void markup_append_text(struct buf *out, struct slice html);

// Appends `text`, escaped for use as element content or as a quoted attribute value.
void markup_append_escaped(struct buf *out, struct slice text);

enum { MARKUP_CHARSET_BYTES = 32 };

// Returns the character set that a <meta> element of `bytes` declares, or else TRANSCODE_UTF8. The
// result may point into `room`.
const char *markup_declared_charset(struct slice bytes, char room[MARKUP_CHARSET_BYTES]);

#endif
