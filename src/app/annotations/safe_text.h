// The rules for showing what users have written, which every output for people applies: feeds,
// bookmark files, tables and eMule collections. The web page has the same rules in JavaScript.
//
// Invariants
//  1. Only http, https, ed2k and magnet links are active. Any other link is shown as text.
//  2. A bidirectional control (utf8_is_bidi_control) is shown as its code point, such as
//     "[U+202E]", and is percent-encoded in an active link. It therefore cannot reorder text.
//
// Stored notes and JSON keep the original bytes. This module does not escape markup.
#ifndef BRUSIO_APP_ANNOTATIONS_SAFE_TEXT_H
#define BRUSIO_APP_ANNOTATIONS_SAFE_TEXT_H

#include "app/annotations/link.h"

// An upper bound of what these functions append for `length` bytes.
#define SAFE_TEXT_BYTES(length) (3 * (length))

// Returns whether an output may offer `link` as something that the reader can open.
bool safe_text_link_is_active(const struct link *link);

// Appends the URI of `link` for an href attribute, at most LINK_IDENTITY_BYTES_MAX bytes.
void safe_text_append_uri(struct buf *out, const struct link *link);

// Appends `text` with its bidirectional controls made visible. Other bytes are copied.
void safe_text_append(struct buf *out, struct slice text);

// Reverses safe_text_append, for reading Brusio's own exports.
void safe_text_append_original(struct buf *out, struct slice shown);

#endif
