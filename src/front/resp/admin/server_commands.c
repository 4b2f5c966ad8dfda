// Server commands that client libraries and tools send.
#include "core/command/help.h"
#include "front/resp/connection/client.h"

// --- features that brusio lacks, which report empty results

static void answer_none(struct client *client)
{
    writer_array(&client->out, 0);
}

static void answer_zero(struct client *client)
{
    writer_integer(&client->out, 0);
}

static const struct command latency_subcommands[] = {
    HELP_SUBCOMMAND("latency"),
    {"latency|history", NULL, 3, 0, .serve = answer_none, .syntax = "event",
     .summary = "Return an empty list"},
    {"latency|latest", NULL, 2, 0, .serve = answer_none, .syntax = "",
     .summary = "Return an empty list"},
    {"latency|reset", NULL, -2, 0, .serve = answer_zero, .syntax = "[event ...]",
     .summary = "Return 0"},
    {0},
};

static const struct command module_subcommands[] = {
    HELP_SUBCOMMAND("module"),
    {"module|list", NULL, 2, 0, .serve = answer_none, .syntax = "",
     .summary = "Return an empty list"},
    {0},
};

const struct command node_commands[] = {
    {"latency", NULL, -2, 0, .syntax = "LATEST|HISTORY event|RESET",
     .summary = "Accepted for compatibility; no latency events are recorded",
     .subcommands = latency_subcommands},
    {"module", NULL, -2, 0, .syntax = "LIST",
     .summary = "Accepted for compatibility; modules are not supported",
     .subcommands = module_subcommands},
    {0},
};
