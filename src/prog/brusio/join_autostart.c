#include "prog/brusio/join_autostart.h"

#include "base/hash.h"
#include "prog/brusio/join_directory.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

enum { UNIT_BYTES_MAX = 16 * FILE_PATH_BYTES_MAX };

// Appends one word of an Exec= line, quoted as systemd.service(5) describes. systemd expands
// variables in arguments, but not in the program's path.
static void append_word(struct buf *out, const char *word, bool is_argument)
{
    buf_append_u8(out, '"');
    for (const uint8_t *at = (const uint8_t *)word; *at != '\0'; at++) {
        if (*at == '%' || (*at == '$' && is_argument))
            buf_append_format(out, "%c%c", *at, *at);
        else if (*at == '"' || *at == '\\' || *at < ' ')
            buf_append_format(out, "\\x%02x", *at);
        else
            buf_append_u8(out, *at);
    }
    buf_append_u8(out, '"');
}

static void append_command(struct buf *out, const char *setting, const char *program,
                           const char *command, const char *directory)
{
    buf_append_format(out, "%s=", setting);
    append_word(out, program, false);
    buf_append_format(out, " %s --dir ", command);
    append_word(out, directory, true);
    buf_append_u8(out, '\n');
}

// The unit runs the same commands as the user, so that those keep working while it is active.
// systemd watches the one process that `join` leaves. There is none if the peer already runs.
static enum err write_unit(const char *path, const char *directory, struct errmsg *detail)
{
    char program[FILE_PATH_BYTES_MAX] = "";
    struct buf text;
    if (readlink("/proc/self/exe", program, sizeof program - 1) <= 0)
        return errmsg_set(detail, ERR_IO, "cannot locate this program: %s", strerror(errno));
    buf_init(&text, UNIT_BYTES_MAX);
    buf_append_format(&text, "# Written by `brusio join --autostart on`.\n"
                             "[Unit]\nDescription=Brusio guest peer\n\n"
                             "[Service]\nType=forking\nRemainAfterExit=yes\n"
                             "Restart=on-abnormal\nRestartSec=1\nTimeoutStartSec=infinity\n");
    append_command(&text, "ExecStart", program, "join", directory);
    append_command(&text, "ExecStop", program, "cluster stop", directory);
    buf_append_format(&text, "\n[Install]\nWantedBy=default.target\n");
    enum err e = file_write(path, buf_slice(&text), 0644, detail);
    buf_release(&text);
    return e;
}

static enum err remove_file(const char *path, struct errmsg *detail)
{
    return unlink(path) == 0 || errno == ENOENT
               ? ERR_OK
               : errmsg_set(detail, ERR_IO, "cannot remove %.300s: %s", path, strerror(errno));
}

enum err join_autostart_set(const char *directory, bool is_on, char unit[FILE_PATH_BYTES_MAX],
                            struct errmsg *detail)
{
    char name[64];
    char base[FILE_PATH_BYTES_MAX];
    char wants[FILE_PATH_BYTES_MAX];
    char link[FILE_PATH_BYTES_MAX];
    snprintf(name, sizeof name, "brusio-guest-%08x.service",
             (unsigned)hash64(slice_of_text(directory), 0));
    enum err e = join_directory_of_user("XDG_CONFIG_HOME", ".config", "systemd/user", base, detail);
    if (e == ERR_OK)
        e = file_path(unit, detail, "%s/%s", base, name);
    if (e == ERR_OK)
        e = file_path(wants, detail, "%s/default.target.wants", base);
    if (e == ERR_OK)
        e = file_path(link, detail, "%s/%s", wants, name);
    if (e == ERR_OK)
        e = remove_file(link, detail);
    if (e != ERR_OK || !is_on)
        return e == ERR_OK ? remove_file(unit, detail) : e;
    e = join_directory_make(wants, detail);
    if (e == ERR_OK)
        e = write_unit(unit, directory, detail);
    if (e == ERR_OK && symlink(unit, link) != 0)
        e = errmsg_set(detail, ERR_IO, "cannot create %.300s: %s", link, strerror(errno));
    return e;
}
