// Reads any bytes as a key file of each format. Every entry must be within the limits, and must
// survive a round trip through every format without a warning.
#include "base/check.h"
#include "base/utc_time.h"
#include "cli/keyfile/key_file.h"

static const char *const paths[] = {"a.jsonl", "a.csv", "a.tsv", "a.resp"};
enum { PATHS = sizeof paths / sizeof paths[0] };

static enum err read_bytes(struct key_reader *reader, const char *path, struct slice bytes,
                           key_visit *visit, void *context)
{
    key_reader_init(reader, NULL, 1, visit, context);
    input_init_slice(&reader->input, bytes);
    enum err error = key_file_read(reader, path);
    key_reader_release(reader);
    return error;
}

static enum err compare(void *context, struct key_reader *reader,
                        const struct snapshot_entry *entry)
{
    const struct snapshot_entry *original = context;
    (void)reader;
    CHECK(slice_equal(entry->key, original->key) && slice_equal(entry->value, original->value) &&
          entry->expiry_ms == original->expiry_ms);
    return ERR_OK;
}

static enum err compare_chunk(void *context, struct key_reader *reader,
                              const struct snapshot_entry *entry)
{
    const struct snapshot_entry *original = context;
    (void)reader;
    CHECK(entry->type == original->type && slice_equal(entry->key, original->key));
    // A stream's groups may be renumbered, and Redis commands lose the consumers' times.
    CHECK(entry->type == VALUE_STREAM || slice_equal(entry->value, original->value));
    return ERR_OK;
}

static void round_trip_chunk(const struct snapshot_entry *entry)
{
    struct snapshot_entry original = *entry;
    struct chunk_header header = snapshot_entry_chunk(entry);
    for (size_t i = 0; i < PATHS && header.position == 0 && header.is_last; i++) {
        const struct key_format *format = key_file_format(paths[i]);
        struct element_decoder decoder;
        struct key_reader again;
        struct buf file;
        buf_init(&file, SIZE_MAX);
        buf_append_slice(&file, slice_of_text(format->header));
        element_decoder_init(&decoder);
        element_decoder_open(&decoder, entry);
        format->write_chunk(&file, entry, &decoder);
        CHECK(!decoder.in.failed);
        CHECK(read_bytes(&again, paths[i], buf_slice(&file), compare_chunk, &original) == ERR_OK);
        CHECK(again.entry_count == 1 && again.report.count == 0);
        element_decoder_release(&decoder);
        buf_release(&file);
    }
}

static enum err round_trip(void *context, struct key_reader *reader,
                           const struct snapshot_entry *entry)
{
    struct snapshot_entry original = *entry;
    (void)context;
    (void)reader;
    if (entry->type != VALUE_STRING) {
        round_trip_chunk(entry);
        return ERR_OK;
    }
    CHECK(entry->key.length <= LONG_KEY_BYTES_MAX && entry->value.length <= VALUE_BYTES_MAX &&
          entry->expiry_ms <= UTC_TIME_MS_MAX);
    for (size_t i = 0; i < PATHS; i++) {
        const struct key_format *format = key_file_format(paths[i]);
        struct key_reader again;
        struct buf file;
        buf_init(&file, SIZE_MAX);
        buf_append_slice(&file, slice_of_text(format->header));
        format->write(&file, entry);
        CHECK(read_bytes(&again, paths[i], buf_slice(&file), compare, &original) == ERR_OK);
        CHECK(again.entry_count == 1 && again.report.count == 0);
        buf_release(&file);
    }
    return ERR_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    for (size_t i = 0; i < PATHS; i++) {
        struct key_reader reader;
        enum err error = read_bytes(&reader, paths[i], slice_of(bytes, length), round_trip, NULL);
        CHECK(error == ERR_OK || reader.problem.text[0] != '\0');
    }
    return 0;
}
