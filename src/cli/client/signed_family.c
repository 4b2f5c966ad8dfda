#include "cli/client/signed_family.h"

#include <string.h>

const char *signed_family_channel(const struct signed_family *family, const char *name)
{
    size_t length = family == NULL ? 0 : strlen(family->name);
    bool is_below = length > 0 && strncmp(name, family->name, length) == 0 && name[length] == '/';
    return is_below ? name + length + 1 : NULL;
}
