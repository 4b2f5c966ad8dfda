#include "prog/brusio/join_access.h"

#include "json/members.h"

#include <stdio.h>

static void read_line(struct join_access *access, const char *line)
{
    char name[65];
    char reason[16];
    access->is_connected |= strcmp(line, "brusio_guest_member_reachable 1") == 0;
    access->is_denied |= strcmp(line, "brusio_guest_access_denied 1") == 0;
    if (sscanf(line,
               "brusio_guest_channel_lost{channel=\"%64[A-Za-z0-9./_-]\",reason=\"%15[a-z]\"}",
               name, reason) == 2)
        members_append(access->lost, json_pack("{ss,ss}", "name", name, "reason", reason));
}

void join_access_fetch(struct join_access *access, struct client *client)
{
    struct answer answer;
    struct errmsg ignored;
    char *rest = NULL;
    answer_init(&answer);
    enum err e = client_ask(client, &(struct request){.method = METHOD_GET, .path = "/metrics"},
                            &answer, &ignored);
    buf_append_u8(&answer.body, '\0');
    if (e == ERR_OK && !answer.body.overflown) {
        access->is_connected = access->is_denied = false;
        json_array_clear(access->lost);
        for (const char *line = strtok_r((char *)answer.body.bytes, "\n", &rest); line != NULL;
             line = strtok_r(NULL, "\n", &rest))
            read_line(access, line);
    }
    answer_release(&answer);
}

static const char *explanation_of(const char *reason)
{
    if (strcmp(reason, "banned") == 0)
        return "a moderator has banned you. If a moderator lifts the ban,\nthe peer reconnects by "
               "itself.";
    if (strcmp(reason, "deleted") == 0)
        return "an administrator has deleted the keyspace. Save your unsent\n"
               "writes, and remove the copy with 'brusio unsubscribe'.";
    if (strcmp(reason, "removed") == 0)
        return "an administrator has removed you. Ask for a new invitation,\nand pass it to "
               "'brusio join'.";
    return "an administrator has revoked this computer's access. Ask for\na new invitation for "
           "your name, and pass it to 'brusio join' with a new --dir.";
}

void join_access_explain(const struct join_access *access, struct buf *out)
{
    for (size_t i = 0; i < json_array_size(access->lost); i++) {
        const json_t *lost = json_array_get(access->lost, i);
        buf_append_format(out, "\nYour copy of %s no longer synchronizes: %s\n",
                          json_string_value(json_object_get(lost, "name")),
                          explanation_of(json_string_value(json_object_get(lost, "reason"))));
    }
    if (json_array_size(access->lost) > 0)
        buf_append_format(out, "You can still read and export the data that the peer has.\n");
    else if (access->is_denied)
        buf_append_format(
            out, "\nThe cluster grants this computer no channel. Its channels were "
                 "revoked or deleted, or the\ncluster was restored from a backup older than your "
                 "invitation. Ask for a new invitation\nthat names a channel.\n");
}
