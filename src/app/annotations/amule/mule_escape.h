// Protects comments from aMule's expansion of environment variables.
//
// aMule stores comments in its wxWidgets configuration file. When it reads them back at startup, it
// replaces $NAME, ${NAME}, $(NAME) and, on Windows, %NAME% with values from its environment. Those
// values would then be published to the eD2k network and to the synchronized Brusio channel.
//
// A backslash before the '$' or '%' sign prevents the expansion only until aMule next saves the
// comment. Escaping therefore replaces the sign with its fullwidth form (U+FF04 or U+FF05), which
// looks similar and is also one character. Signs that aMule leaves alone, as in "$5" or "100%", are
// not replaced.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_MULE_ESCAPE_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_MULE_ESCAPE_H

#include "base/buf.h"

// mule_escape makes a text at most this many times longer in bytes.
enum { MULE_ESCAPE_GROWTH_MAX = 3 };

// Both functions append the converted UTF-8 text to `out`. mule_unescape reverses mule_escape.
void mule_escape(struct slice text, struct buf *out);
void mule_unescape(struct slice text, struct buf *out);

#endif
