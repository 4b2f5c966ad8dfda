#include "sim/cluster/pop_command.h"

#include "core/command/context.h"
#include "core/strong/strong_state.h"

// Runs the command `name` with the two arguments that start at `first`. It bypasses command_call,
// which would refuse the APPEND on a full disk, where a pop succeeds.
static void run_part(const struct call *call, const char *name, size_t first)
{
    const struct slice items[] = {slice_of_text(name), call_argument(call, first),
                                  call_argument(call, first + 1)};
    struct call part = *call;
    part.arguments = (struct arguments){items, sizeof items / sizeof *items};
    part.command = command_table_find(&call->context->table, items[0]);
    part.command->run(&part);
}

static void pop_and_append(struct call *call)
{
    writer_array(call->out, 2);
    run_part(call, "blpop", 1);
    if (call->effects->is_blocked)
        writer_null(call->out);
    else
        run_part(call, "append", 3);
}

void pop_command_install(const struct host *host)
{
    static const struct command command = {.name = "blpopappend",
                                           .run = pop_and_append,
                                           .arity = 5,
                                           .flags = WRITES | BLOCKS,
                                           .keys = {1, 3, 2}};
    const struct strong *strong = host_strong(host);
    if (strong == NULL)
        return;
    struct command_context *context = strong->execution.executor.context;
    command_table_add(&context->table, &command);
}
