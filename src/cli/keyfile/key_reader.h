// Turns the rows of an imported file into key-value entries. This is the part that all formats
// share.
//
// A format only splits its input into rows of named fields. This module decides what each field
// means, decodes it and checks the limits.
//
// No non-empty field is dropped silently. It becomes part of an entry, is named in a warning
// (key_report.h), or stops the reading with an error.
#ifndef BRUSIO_CLI_KEYFILE_KEY_READER_H
#define BRUSIO_CLI_KEYFILE_KEY_READER_H

#include "base/input.h"
#include "cli/keyfile/element_encoder.h"
#include "cli/keyfile/key_report.h"
#include "model/snapshot_entry.h"

enum key_role {
    KEY_ROLE_KEY,
    KEY_ROLE_KEY_BASE64,
    KEY_ROLE_VALUE,
    KEY_ROLE_VALUE_BASE64,
    KEY_ROLE_ENCODING,
    KEY_ROLE_EXPIRES,    // an RFC 3339 time, or Unix time in seconds or milliseconds
    KEY_ROLE_EXPIRES_S,  // Unix time in seconds
    KEY_ROLE_EXPIRES_MS, // Unix time in milliseconds
    KEY_ROLE_TTL_S,
    KEY_ROLE_TTL_MS,
    // The next three fields of a row describe a collection. They are used only if the row has no
    // value.
    KEY_ROLE_TYPE,
    KEY_ROLE_ITEMS,
    KEY_ROLE_MORE, // the next row continues the collection
    KEY_ROLE_NONE, // the field is not imported
};

enum key_field_type {
    KEY_FIELD_TEXT, // must be UTF-8
    KEY_FIELD_BYTES,
    KEY_FIELD_NULL,
    KEY_FIELD_JSON, // the text of an object or array
};

// One named field of a row. The parser owns the slices and keeps them valid until key_reader_row
// returns.
struct key_field {
    struct slice name;
    enum key_role role;
    enum key_field_type type;
    struct slice content;
};

// The program that wrote a row. For example, etcd writes keys and values in Base64.
enum key_origin { KEY_ORIGIN_UNKNOWN, KEY_ORIGIN_BRUSIO, KEY_ORIGIN_CONSUL, KEY_ORIGIN_ETCD };

struct key_reader;

// Called for each string and for each chunk of a collection. `entry` is valid only during the call.
// An error stops the reading.
typedef enum err key_visit(void *context, struct key_reader *reader,
                           const struct snapshot_entry *entry);

struct key_reader {
    struct input input;
    uint64_t now_ms; // TTLs count from this time
    key_visit *visit;
    void *context;
    const char *charset; // of a text without a byte-order mark; borrowed. The caller may set it.
    // The caller may set these for an RDB file.
    int64_t database;  // the only one to read, or -1
    json_t *libraries; // receives the functions (libraries.h); borrowed, or NULL
    bool has_commands; // the text is a sequence of Redis commands, not of rows
    // Reading an RDB file sets these.
    bool is_aof_base;         // Redis wrote it as the first part of an append-only file
    uint64_t commands_offset; // where commands follow it, or 0

    uint64_t line;        // where the current row starts; 0 for a problem with the whole file
    uint64_t entry_count; // keys visited before the current one
    struct key_report report;
    struct errmsg problem;
    struct buf key; // holds the current key if it was decoded from Base64
    struct buf value;
    struct element_encoder collection; // passes its chunks to `visit`
};

// Borrows `stream` and `context` until key_reader_release. The address of `reader` must not change.
void key_reader_init(struct key_reader *reader, FILE *stream, uint64_t now_ms, key_visit *visit,
                     void *context);
void key_reader_release(struct key_reader *reader);

// Returns the role (key, value, expiry and so on) of the column or JSON member with this name.
enum key_role key_role_of(struct slice name);

// Records a warning about the current row.
void key_reader_warn(struct key_reader *reader, enum key_warning_kind kind);

// Converts a row to a string or to a part of a collection, for the reader's visitor. Returns
// ERR_INVALID or ERR_TOO_LARGE with `problem` set, or the visitor's error.
WARN_UNUSED enum err key_reader_row(struct key_reader *reader, const struct key_field *fields,
                                    size_t count, enum key_origin origin);

#endif
