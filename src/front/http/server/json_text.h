// Writing JSON by hand, for answers: no tree is built, bytes go straight into the answer's buffer.
//
// Promise: what these functions append is valid JSON (RFC 8259) if the text given to them is valid
// UTF-8. They do not place commas, colons or brackets: the caller writes those.
#ifndef BRUSIO_FRONT_HTTP_SERVER_JSON_TEXT_H
#define BRUSIO_FRONT_HTTP_SERVER_JSON_TEXT_H

#include "json/strings.h"

#endif
