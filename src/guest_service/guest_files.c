#include "guest_service/guest_files.h"

#include "adapter/os/file_note.h"
#include "base/log.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

enum { PORT_BYTES_MAX = 8 };

static const char port_file[] = "guest.port";

enum err guest_files_read_credentials(const char *directory, struct buf *bytes,
                                      struct guest_credentials *out, struct errmsg *detail)
{
    enum err error = file_note_read_in(directory, GUEST_CREDENTIALS_FILE, bytes);
    if (error == ERR_OK)
        error = guest_credentials_decode(buf_slice(bytes), out);
    if (error == ERR_NOT_FOUND || (error == ERR_OK && out->admission.person == 0))
        return errmsg_set(detail, ERR_NOT_FOUND,
                          "%s has no guest credentials: accept an invitation with `brusio join`",
                          directory);
    if (error != ERR_OK)
        return errmsg_set(detail, error, "cannot read %s/%s: %s", directory, GUEST_CREDENTIALS_FILE,
                          err_sentence(error));
    return ERR_OK;
}

uint16_t guest_files_read_port(const char *directory)
{
    struct buf text;
    buf_init(&text, PORT_BYTES_MAX);
    enum err error = file_note_read_in(directory, port_file, &text);
    buf_append_u8(&text, '\0');
    unsigned long port =
        error == ERR_OK && !text.overflown ? strtoul((const char *)text.bytes, NULL, 10) : 0;
    buf_release(&text);
    return port <= UINT16_MAX ? (uint16_t)port : 0;
}

void guest_files_write_port(const char *directory, uint16_t port)
{
    struct buf text;
    buf_init(&text, PORT_BYTES_MAX);
    buf_append_format(&text, "%u\n", port);
    enum err error = file_note_replace_in(directory, port_file, buf_slice(&text));
    if (error != ERR_OK)
        log_line(LOG_WARNING,
                 "cannot write %s/%s, so the guest port will change at the next start: %s",
                 directory, port_file, err_sentence(error));
    buf_release(&text);
}

void guest_files_write_marker(const char *directory, const char *name)
{
    enum err error = file_note_replace_in(directory, name, slice_of_text("\n"));
    if (error != ERR_OK)
        log_line(LOG_WARNING, "cannot write %s/%s: %s", directory, name, err_sentence(error));
}

enum err guest_files_set_stores_aside(const char *directory, struct errmsg *detail)
{
    // The store "voter" holds the ID of the old cluster. It is moved last, so that after an
    // interrupted move the next start still sees the old ID and repeats the move.
    static const char *const stores[] = {"data", "voter"};
    char aside[PATH_MAX];
    char from[PATH_MAX];
    char to[2 * PATH_MAX];
    snprintf(aside, sizeof aside, "%s/" GUEST_FORMER_PREFIX "XXXXXX", directory);
    if (mkdtemp(aside) == NULL)
        return errmsg_set(detail, ERR_IO, "cannot create a directory in %s: %s", directory,
                          strerror(errno));
    for (size_t i = 0; i < sizeof stores / sizeof *stores; i++) {
        snprintf(from, sizeof from, "%s/%s", directory, stores[i]);
        snprintf(to, sizeof to, "%s/%s", aside, stores[i]);
        if (rename(from, to) != 0)
            return errmsg_set(detail, ERR_IO, "cannot move %.400s: %s", from, strerror(errno));
    }
    log_line(LOG_WARNING,
             "the cluster was restored or rolled back, so this guest downloads its channels again "
             "and then uploads what the cluster has lost; its previous data is in %s",
             aside);
    return ERR_OK;
}
