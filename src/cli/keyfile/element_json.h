// The elements of a collection as a JSON array, which JSON Lines and tables both use.
//
// Each element is an object such as {"field":"a","value":"1"}, whose members element_forms names.
// The name of a member gets the suffix "_base64" if its bytes are not written as text.
#ifndef BRUSIO_CLI_KEYFILE_ELEMENT_JSON_H
#define BRUSIO_CLI_KEYFILE_ELEMENT_JSON_H

#include "cli/keyfile/element_decoder.h"
#include "cli/keyfile/element_encoder.h"

// Appends the array of the elements in the decoder's current chunk.
void element_json_write(struct buf *out, struct element_decoder *decoder);

// Parses `text`, a JSON array of a collection's elements, and adds them to the collection that
// `encoder` has begun. It is safe on arbitrary bytes. Returns any error of the encoder.
WARN_UNUSED enum err element_json_read(struct slice text, struct element_encoder *encoder);

#endif
