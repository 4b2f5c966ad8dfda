#include "cli/commands/membership_commands.h"

#include "base/number.h"
#include "cli/commands/consequences.h"
#include "cli/commands/membership.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum exit_code nodes_add_command(struct session *session)
{
    const char *address = session->words[0];
    if (!membership_is_address(address))
        return session_usage(
            session,
            "'%s' is not a valid peer address: give HOST:PORT with a host that other "
            "nodes can reach",
            address);
    struct errmsg detail = {0};
    enum err e =
        membership_add(session, address, options_have(&session->options, OPTION_NO_WAIT), &detail);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}

enum exit_code nodes_remove_command(struct session *session)
{
    uint64_t id;
    struct errmsg detail = {0};
    if (!number_parse(session->words[0], 0, INT64_MAX, &id))
        return session_usage(session, "'%s' is not a node id", session->words[0]);
    consequences_print_for_node(session, "remove", id);
    if (!session_confirm(
            session,
            "Permanently remove node %llu from the cluster? Its process will exit, and its data "
            "cannot be reused.",
            (unsigned long long)id)) {
        printf("nothing was changed\n");
        return EXIT_CODE_FAILED;
    }
    enum err e =
        membership_remove(session, id, options_have(&session->options, OPTION_NO_WAIT), &detail);
    return e == ERR_OK ? session_finish(session) : session_fail(session, e, &detail);
}
