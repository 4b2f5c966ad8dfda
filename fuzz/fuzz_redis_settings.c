// Any text is refused as save points, or survives a round trip. As a list of commands, it is
// refused or disables each of its names.
#include "base/check.h"
#include "front/resp/connection/resp_settings.h"

#include <stdlib.h>

static void check_save_points(struct slice text)
{
    struct save_points first;
    struct save_points second;
    struct buf written;
    if (!save_points_parse(text, &first))
        return;
    buf_init(&written, text.length);
    save_points_append(&written, &first);
    CHECK(!written.overflown && save_points_parse(buf_slice(&written), &second));
    CHECK(first.count == second.count && first.skips_shutdown == second.skips_shutdown &&
          memcmp(first.items, second.items, sizeof first.items) == 0);
    buf_release(&written);
}

static void check_disabled_commands(const char *list)
{
    struct disabled_commands disabled = {0};
    if (disabled_commands_add(&disabled, list, NULL) != ERR_OK)
        return;
    for (unsigned i = 0; i < disabled.count; i++)
        CHECK(strstr(list, disabled.names[i]) != NULL &&
              disabled_commands_has(&disabled, slice_of_text(disabled.names[i])));
    CHECK(!disabled_commands_has(&disabled, slice_of_text("")));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    char *text = memory_zeroed(length + 1, 1);
    if (length > 0)
        memcpy(text, bytes, length);
    check_save_points(slice_of(bytes, length));
    check_disabled_commands(text);
    free(text);
    return 0;
}
