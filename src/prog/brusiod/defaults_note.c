#include "prog/brusiod/defaults_note.h"

#include "adapter/os/file_note.h"
#include "base/log.h"

#define DEFAULTS_NOTE_NAME "applied-defaults"

struct applied_defaults defaults_note_read(const char *directory)
{
    struct applied_defaults applied = {0};
    struct buf content;
    buf_init(&content, FILE_PAGE_BYTES);
    enum err error = file_note_read_in(directory, DEFAULTS_NOTE_NAME, &content);
    if (error == ERR_OK) {
        struct cursor in = cursor_of(buf_slice(&content));
        applied.given = (unsigned)cursor_varint_max(&in, SETS_ALL_OPTIONS);
        keyspace_options_decode(&in, &applied.options);
        applied.follows_redelivery = cursor_left(&in) > 0 && cursor_u8(&in) == 1;
        error = cursor_finish(&in);
    }
    buf_release(&content);
    if (error != ERR_OK && error != ERR_NOT_FOUND)
        log_line(LOG_WARNING, "cannot read %s/" DEFAULTS_NOTE_NAME ": %s", directory,
                 err_sentence(error));
    return error == ERR_OK ? applied : (struct applied_defaults){0};
}

void defaults_note_write(const char *directory, const struct applied_defaults *applied)
{
    struct buf content;
    buf_init(&content, FILE_PAGE_BYTES);
    buf_append_varint(&content, applied->given);
    keyspace_options_encode(&content, &applied->options);
    if (applied->follows_redelivery)
        buf_append_u8(&content, 1);
    enum err error = file_note_replace_in(directory, DEFAULTS_NOTE_NAME, buf_slice(&content));
    buf_release(&content);
    if (error != ERR_OK)
        log_line(LOG_WARNING, "cannot write %s/" DEFAULTS_NOTE_NAME ": %s", directory,
                 err_sentence(error));
}
