#include "model/zone.h"

#include "base/text.h"

static bool is_allowed(uint8_t byte)
{
    return text_is_letter(byte) || text_is_digit(byte) || byte == '.' || byte == '_' || byte == '-';
}

bool zone_copy(char to[ZONE_BYTES_MAX + 1], struct slice from)
{
    if (from.length > ZONE_BYTES_MAX)
        return false;
    for (size_t i = 0; i < from.length; i++)
        if (!is_allowed(from.bytes[i]))
            return false;
    for (size_t i = 0; i < from.length; i++)
        to[i] = (char)from.bytes[i];
    to[from.length] = '\0';
    return true;
}
