// Prints a manual page in man(7) format to standard output.
//
// Text is escaped, so it appears literally even if a line starts with a dot.
#ifndef BRUSIO_BASE_MANUAL_H
#define BRUSIO_BASE_MANUAL_H

#include "base/option_spec.h"

// Prints the title and the NAME section. `page` is the name and section, such as "brusiod(8)".
void manual_begin(const char *page, const char *version, const char *summary);
void manual_heading(const char *name);
void manual_subheading(const char *name);

// Prints a paragraph that man reflows.
void manual_text(const char *text);

// Prints preformatted lines.
void manual_lines(const char *text);

// Prints a term in bold with an indented description; `operands` may be empty.
void manual_term(const char *name, const char *operands, const char *text);
void manual_option(const struct option_spec *spec);

// Prints preformatted lines, indented under the preceding term.
void manual_example(const char *lines);

#endif
