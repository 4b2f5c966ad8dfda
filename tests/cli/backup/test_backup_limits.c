#include "base/check.h"
#include "cli/backup/backup_file.h"
#include "testing.h"

#include <stdlib.h>

TEST(test_backup_limits__every_written_block_can_be_read)
{
    uint8_t *bytes = memory_zeroed(BACKUP_BLOCK_BYTES_MAX + 1, 1);
    struct slice block = slice_of(bytes, BACKUP_BLOCK_BYTES_MAX + 1);
    struct backup_file file;
    struct errmsg detail;
    FILE *stream = tmpfile();
    CHECK(stream != NULL);
    backup_file_init(&file, stream);
    assert_int_equal(backup_file_write(&file, BACKUP_BUNDLE, block, &detail), ERR_TOO_LARGE);
    block.length--;
    assert_int_equal(backup_file_write(&file, BACKUP_BUNDLE, block, &detail), ERR_OK);
    backup_file_release(&file);
    rewind(stream);
    backup_file_init(&file, stream);
    assert_int_equal(backup_file_read(&file, &detail), ERR_OK);
    assert_true(slice_equal(buf_slice(&file.block), block));
    backup_file_release(&file);
    fclose(stream);
    free(bytes);
}
