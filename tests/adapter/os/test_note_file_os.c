#include "adapter/os/note_file_os.h"

#include "testing.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum { CAPACITY = 8 };

static char path[] = "/tmp/brusio-notes-XXXXXX";
static struct note_file_os *opened;

static struct note_file reopen(void)
{
    note_file_os_close(opened);
    assert_int_equal(note_file_os_open(path, CAPACITY, &opened), ERR_OK);
    return note_file_os_port(opened);
}

TEST(test_note_file_os__keeps_notes_until_the_machine_restarts)
{
    struct slice notes;
    int fd = mkstemp(path);
    struct note_file file = reopen();
    assert_false(file.ops->read(file.self, &notes));
    file.ops->write(file.self, slice_of_text("old"), false);
    file.ops->write(file.self, slice_of_text("new"), true);
    file.ops->write(file.self, slice_of_text("too long"), false);
    file.ops->write(file.self, slice_of_text("er"), false);
    file = reopen();
    assert_true(file.ops->read(file.self, &notes));
    assert_true(slice_equal(notes, slice_of_text("newer")));

    assert_int_equal(pwrite(fd, "?", 1, 0), 1); // changes the boot ID
    file = reopen();
    assert_false(file.ops->read(file.self, &notes));
    file = reopen();
    assert_true(file.ops->read(file.self, &notes));
    assert_int_equal(notes.length, 0);
    note_file_os_close(opened);
    close(fd);
    unlink(path);
}
