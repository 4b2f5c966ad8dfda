// Reads the input as a backup, and as a list of blocks that get valid checksums. A backup that
// passes verification yields exactly the entries that were counted.
#include "base/check.h"
#include "cli/backup/backup_file.h"
#include "cli/backup/backup_reader.h"
#include "input.h"

#include <sys/mman.h>

static void write_blocks(FILE *stream, struct cursor *input)
{
    static const enum backup_block kinds[] = {BACKUP_CLUSTER, BACKUP_KEYSPACE, BACKUP_ENTRIES,
                                              BACKUP_END,     BACKUP_REPLICA,  BACKUP_BUNDLE};
    struct backup_file file;
    struct errmsg detail;
    backup_file_init(&file, stream);
    CHECK(backup_file_begin(&file, &detail) == ERR_OK);
    while (input_more(input)) {
        enum backup_block kind = kinds[input_below(input, sizeof kinds / sizeof *kinds)];
        CHECK(backup_file_write(&file, kind, input_run(input, UINT8_MAX), &detail) == ERR_OK);
    }
    backup_file_release(&file);
}

static enum err count_entry(void *context, size_t item, const struct snapshot_entry *entry,
                            uint64_t left, struct errmsg *detail)
{
    (void)item, (void)left, (void)detail;
    *(uint64_t *)context += snapshot_entry_chunk(entry).is_last;
    return ERR_OK;
}

static enum err read_replica(void *context, const json_t *header, FILE *bundle,
                             struct errmsg *detail)
{
    (void)context, (void)detail;
    CHECK(json_is_string(json_object_get(header, "name")));
    while (fgetc(bundle) != EOF)
        continue;
    return ferror(bundle) ? ERR_IO : ERR_OK;
}

static void read_backup(FILE *stream)
{
    char path[32];
    struct backup_reader reader;
    struct errmsg detail;
    CHECK(fflush(stream) == 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(stream));
    if (backup_reader_open(&reader, path, &detail) == ERR_OK) {
        uint64_t entries = 0;
        CHECK(backup_reader_walk_replicas(&reader, read_replica, NULL, &detail) == ERR_OK);
        CHECK(backup_reader_walk(&reader, count_entry, &entries, &detail) == ERR_OK);
        for (size_t i = 0; i < reader.contents.count; i++)
            entries -= reader.contents.items[i].digest.count;
        CHECK(entries == 0 || reader.format < 2); // format 1 counts each chunk
    }
    backup_reader_release(&reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct cursor input = cursor_of(slice_of(bytes, length));
    FILE *stream = fdopen(memfd_create("backup", MFD_CLOEXEC), "w");
    CHECK(stream != NULL);
    if (length > 0 && bytes[0] == 'b')
        fwrite(bytes, 1, length, stream);
    else
        write_blocks(stream, &input);
    read_backup(stream);
    fclose(stream);
    return 0;
}
