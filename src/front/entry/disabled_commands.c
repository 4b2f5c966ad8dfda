#include "front/entry/disabled_commands.h"

#include "base/text.h"

#include <strings.h>

#define NAME_SEPARATORS ", \t"

static bool is_command_name(const char *name, size_t length)
{
    for (size_t i = 0; i < length; i++)
        if (!text_is_unreserved((uint8_t)name[i]))
            return false;
    return length <= DISABLED_NAME_BYTES_MAX;
}

enum err disabled_commands_add(struct disabled_commands *disabled, const char *list,
                               struct errmsg *detail)
{
    for (const char *name = list; *(name += strspn(name, NAME_SEPARATORS)) != '\0';) {
        size_t length = strcspn(name, NAME_SEPARATORS);
        if (!is_command_name(name, length))
            return errmsg_set(detail, ERR_INVALID,
                              "'%.*s' is not the name of a command; list whole commands, such as "
                              "FLUSHALL,CONFIG",
                              (int)length, name);
        if (disabled->count == DISABLED_COMMANDS_MAX)
            return errmsg_set(detail, ERR_TOO_LARGE, "too many commands (the limit is %d)",
                              DISABLED_COMMANDS_MAX);
        memcpy(disabled->names[disabled->count++], name, length);
        name += length;
    }
    return ERR_OK;
}

bool disabled_commands_has(const struct disabled_commands *disabled, struct slice name)
{
    for (unsigned i = 0; i < disabled->count; i++)
        if (strlen(disabled->names[i]) == name.length &&
            strncasecmp(disabled->names[i], (const char *)name.bytes, name.length) == 0)
            return true;
    return false;
}

// --- scripts

struct filtered_call {
    const struct script_call *call;
    const struct disabled_commands *disabled;
};

// A disabled command gets the empty name, so the script receives the error for an unknown one.
static bool filter_execute(void *context, const struct script_command *command, struct slice *reply)
{
    const struct filtered_call *filtered = context;
    const struct slice no_name = slice_of_text("");
    struct script_command issued = *command;
    if (disabled_commands_has(filtered->disabled, command->words[0])) {
        issued.words = &no_name;
        issued.count = 1;
    }
    return filtered->call->execute(filtered->call->context, &issued, reply);
}

static enum script_outcome filter_run(void *self, const struct script_id *id,
                                      const struct script_call *call, struct script_budget *budget,
                                      struct buf *reply)
{
    const struct script_filter *filter = self;
    struct filtered_call filtered = {call, filter->disabled};
    struct script_call outer = *call;
    outer.execute = filter_execute;
    outer.context = &filtered;
    return filter->engine.ops->run(filter->engine.self, id, &outer, budget, reply);
}

static bool filter_find(void *self, const struct script_id *id, unsigned *flags)
{
    const struct script_filter *filter = self;
    return filter->engine.ops->find(filter->engine.self, id, flags);
}

static enum script_outcome filter_load(void *self, const struct script_id *id, struct slice source,
                                       unsigned flags, struct script_budget *budget,
                                       struct buf *reply)
{
    const struct script_filter *filter = self;
    return filter->engine.ops->load(filter->engine.self, id, source, flags, budget, reply);
}

static void filter_list(void *self, const struct script_id *id, script_function_visit *visit,
                        void *context)
{
    const struct script_filter *filter = self;
    filter->engine.ops->list(filter->engine.self, id, visit, context);
}

static void filter_clear(void *self)
{
    const struct script_filter *filter = self;
    filter->engine.ops->clear(filter->engine.self);
}

struct script_engine script_filter_engine(struct script_filter *filter)
{
    static const struct script_engine_ops ops = {.find = filter_find,
                                                 .load = filter_load,
                                                 .list = filter_list,
                                                 .run = filter_run,
                                                 .clear = filter_clear};
    return filter->disabled->count > 0 ? (struct script_engine){&ops, filter} : filter->engine;
}
