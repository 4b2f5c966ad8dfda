#include "prog/brusiod/delivery_file.h"

#include "base/log.h"
#include "core/node/delivery_notes.h"

#include <limits.h>
#include <stdio.h>

struct note_file_os *delivery_file_open(const struct daemon_options *options)
{
    struct note_file_os *file = NULL;
    char path[PATH_MAX];
    if (options->redis_listen == NULL && options->redis_cluster_listen == NULL &&
        options->redis.socket_path == NULL)
        return NULL;
    int length = snprintf(path, sizeof path, "%s/delivery-notes", options->data_directory);
    enum err error = length < PATH_MAX ? note_file_os_open(path, DELIVERY_NOTES_BYTES_MAX, &file)
                                       : ERR_TOO_LARGE;
    if (error != ERR_OK)
        log_line(LOG_WARNING,
                 "cannot open %s: %s; until the next restart, only the other members record which "
                 "popped elements this node has delivered",
                 path, err_sentence(error));
    return file;
}
