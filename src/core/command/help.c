#include "core/command/help.h"

#include "core/command/context.h"

void command_help(struct call *call)
{
    const struct command *parent =
        command_table_find(&call->context->table, call_argument(call, 0));
    struct buf *out = &call->out->bytes;
    size_t mark = writer_mark(call->out);
    size_t count = 0;
    for (const struct command *row = parent->subcommands; row->name != NULL; row++, count += 2) {
        buf_append_u8(out, '+');
        for (const char *at = row->name; *at != '\0'; at++)
            buf_append_u8(out, *at == '|' ? ' ' : command_upper(*at));
        buf_append_format(out, "%s%s\r\n+    %s.\r\n", row->syntax[0] != '\0' ? " " : "",
                          row->syntax, row->summary);
    }
    writer_array_at(call->out, mark, count);
}
