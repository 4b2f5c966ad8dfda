// The state that the steps of 'brusio restore' share. restore_command.c runs the steps in order.
#ifndef BRUSIO_CLI_BACKUP_RESTORE_H
#define BRUSIO_CLI_BACKUP_RESTORE_H

#include "cli/backup/backup_reader.h"

struct restore {
    struct session *session; // borrowed
    struct backup_reader backup;
    // The destination's name for each keyspace of the backup, or NULL if it is not selected. The
    // array is owned and the names are borrowed.
    const char **destinations;
    bool is_cluster_empty; // no keyspace held a key or a channel before the restore
    json_t *omissions;     // owned: what was not restored (omissions.h)
    uint64_t keys;         // written so far
    uint64_t rejected;     // signed items that the cluster did not accept
};

// Whether the settings of the whole cluster are to be restored, as opposed to single keyspaces.
static inline bool restore_is_whole(const struct restore *restore)
{
    return !options_have(&restore->session->options, OPTION_KEYSPACE) &&
           !json_is_false(json_object_get(restore->backup.cluster, "whole"));
}

#endif
