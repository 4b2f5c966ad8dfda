// Reads any bytes as an RDB file. Every entry must be one that a server can decode, and every error
// must have a message.
#include "base/check.h"
#include "cli/keyfile/libraries.h"
#include "cli/keyfile/rdb_file.h"
#include "model/value_type.h"

static enum err check_entry(void *context, struct key_reader *reader,
                            const struct snapshot_entry *entry)
{
    struct cursor in = cursor_of(entry->value);
    struct chunk_item item;
    (void)context;
    (void)reader;
    CHECK(entry->keyspace < RDB_DATABASES_MAX && entry->key.length <= LONG_KEY_BYTES_MAX &&
          (entry->type == VALUE_STRING || value_type_has_chunks(entry->type)));
    if (entry->type == VALUE_STRING)
        return ERR_OK;
    (void)chunk_read_header(&in);
    size_t count = 0;
    while (chunk_next_item(&in, &item))
        count++;
    CHECK(count > 0 && cursor_finish(&in) == ERR_OK);
    return ERR_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct key_reader reader;
    key_reader_init(&reader, NULL, 1, check_entry, NULL);
    input_init_slice(&reader.input, slice_of(bytes, length));
    reader.libraries = json_object();
    if (!libraries_add_dump(reader.libraries, slice_of(bytes, length)) &&
        rdb_file_is_next(&reader.input))
        CHECK(rdb_file_read(&reader, 1 + length % 2) == ERR_OK || reader.problem.text[0] != '\0');
    json_decref(reader.libraries);
    key_reader_release(&reader);
    return 0;
}
