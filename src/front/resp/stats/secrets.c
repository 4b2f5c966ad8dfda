#include "front/resp/stats/secrets.h"

// The settings that Redis and Valkey mark as sensitive. Tools send them although Brusio refuses
// them.
static bool is_secret_setting(struct slice name)
{
    static const char *const names[] = {"requirepass",
                                        "masterauth",
                                        "masteruser",
                                        "primaryauth",
                                        "primaryuser",
                                        "tls-key-file-pass",
                                        "tls-client-key-file-pass"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (argument_is(name, names[i]))
            return true;
    return false;
}

static bool is_secret_argument(struct arguments arguments, size_t i)
{
    struct slice name = arguments.items[0];
    if (i == 0)
        return false;
    if (argument_is(name, "hello")) // only the protocol version is shown
        return i > 1 || arguments.items[i].length != 1;
    if (argument_is(name, "config"))
        return argument_is(arguments.items[1], "set") && is_secret_setting(arguments.items[i - 1]);
    return argument_is(name, "auth");
}

struct slice secrets_redact(struct arguments arguments, size_t i)
{
    return is_secret_argument(arguments, i) ? slice_of_text("(redacted)") : arguments.items[i];
}
