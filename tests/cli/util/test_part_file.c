// Atomic file replacement: concurrent writers, permissions, symbolic links and pipes.
#include <stdio.h>

#include "cli/util/part_file.h"
#include "testing.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char directory[64];
static char previous_directory[FILE_PATH_BYTES_MAX];
static struct errmsg detail;

static void enter_directory(void)
{
    snprintf(directory, sizeof directory, "/tmp/brusio-part-file-XXXXXX");
    assert_non_null(mkdtemp(directory));
    assert_non_null(getcwd(previous_directory, sizeof previous_directory));
    assert_int_equal(chdir(directory), 0);
    umask(022);
}

// Also checks that no temporary file is left.
static void leave_directory(unsigned expected_entries)
{
    unsigned entries = 0;
    DIR *listing = opendir(".");
    assert_non_null(listing);
    while (readdir(listing) != NULL)
        entries++;
    closedir(listing);
    assert_int_equal(chdir(previous_directory), 0);
    assert_int_equal(file_remove_tree(directory, &detail), ERR_OK);
    assert_int_equal(entries - 2, expected_entries);
}

static void write_text(const char *path, const char *text, mode_t mode)
{
    assert_int_equal(file_write(path, slice_of_text(text), mode, &detail), ERR_OK);
}

static void expect_text(const char *path, const char *text)
{
    struct buf bytes;
    buf_init(&bytes, 100);
    assert_int_equal(file_read(&bytes, path, &detail), ERR_OK);
    assert_true(slice_equal(buf_slice(&bytes), slice_of_text(text)));
    buf_release(&bytes);
}

static mode_t mode_of(const char *path)
{
    struct stat status;
    assert_int_equal(lstat(path, &status), 0);
    return status.st_mode;
}

TEST(test_part_file__concurrent_writers_do_not_mix)
{
    struct part_file first;
    struct part_file second;
    enter_directory();
    assert_int_equal(part_file_begin(&first, "out", &detail), ERR_OK);
    assert_int_equal(part_file_begin(&second, "out", &detail), ERR_OK);
    fputs("the first", first.stream);
    fputs("second", second.stream);
    assert_int_equal(part_file_end(&second, ERR_OK, &detail), ERR_OK);
    fflush(first.stream);
    expect_text("out", "second");
    assert_int_equal(part_file_end(&first, ERR_OK, &detail), ERR_OK);
    expect_text("out", "the first");
    leave_directory(1);
}

TEST(test_part_file__a_failure_keeps_the_previous_file)
{
    struct part_file file;
    enter_directory();
    write_text("out", "good", 0600);
    assert_int_equal(part_file_begin(&file, "out", &detail), ERR_OK);
    fputs("half", file.stream);
    assert_int_equal(part_file_end(&file, ERR_TIMEOUT, &detail), ERR_TIMEOUT);
    expect_text("out", "good");
    leave_directory(1);
}

TEST(test_part_file__never_widens_permissions)
{
    struct part_file file;
    enter_directory();
    write_text("out", "public", 0666);
    assert_int_equal(mode_of("out") & 0777, 0644);
    assert_int_equal(part_file_begin(&file, "out", &detail), ERR_OK);
    assert_int_equal(part_file_end(&file, ERR_OK, &detail), ERR_OK);
    assert_int_equal(mode_of("out") & 0777, 0600);
    write_text("out", "public", 0666);
    assert_int_equal(mode_of("out") & 0777, 0600);
    leave_directory(1);
}

TEST(test_part_file__writes_through_symbolic_links)
{
    enter_directory();
    assert_int_equal(mkdir("sub", 0700), 0);
    assert_int_equal(symlink("sub/inner", "outer"), 0);
    assert_int_equal(symlink("target", "sub/inner"), 0);
    write_text("outer", "created", 0600);
    expect_text("sub/target", "created");
    write_text("outer", "replaced", 0600);
    expect_text("sub/target", "replaced");
    assert_true(S_ISLNK(mode_of("outer")) && S_ISLNK(mode_of("sub/inner")));
    leave_directory(2);
}

TEST(test_part_file__writes_into_a_pipe)
{
    char text[8] = "";
    enter_directory();
    assert_int_equal(mkfifo("pipe", 0600), 0);
    int reader = open("pipe", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    write_text("pipe", "data", 0600);
    assert_int_equal(read(reader, text, sizeof text - 1), 4);
    assert_string_equal(text, "data");
    assert_true(S_ISFIFO(mode_of("pipe")));
    close(reader);
    leave_directory(1);
}

TEST(test_part_file__refuses_a_bad_destination_before_writing)
{
    static const char *const paths[] = {"", ".", "missing/out", "missing/", "loop"};
    struct part_file file;
    enter_directory();
    assert_int_equal(symlink("loop", "loop"), 0);
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        assert_int_equal(part_file_begin(&file, paths[i], &detail), ERR_IO);
        assert_non_null(strstr(detail.text, paths[i]));
    }
    leave_directory(1);
}
