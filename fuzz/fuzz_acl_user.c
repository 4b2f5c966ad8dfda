// Any rules of a Redis user give a gap or a valid token, which its encoding and its description
// reproduce.
#include "base/check.h"
#include "redis_format/acl_commands.h"
#include "redis_format/acl_user.h"

enum { WORDS_MAX = 200 };

static void check_token(const struct permit *permit)
{
    struct command_set described = {0};
    struct permit decoded;
    struct buf bytes;
    CHECK(permit_is_valid(permit));
    buf_init(&bytes, SIZE_MAX);
    permit_encode(&bytes, permit);
    struct cursor in = cursor_of(buf_slice(&bytes));
    permit_decode(&in, &decoded);
    CHECK(cursor_finish(&in) == ERR_OK && permit_is_same(permit, &decoded));
    buf_clear(&bytes);
    acl_commands_describe(&bytes, &permit->denied);
    CHECK(acl_commands_apply_all(&described, buf_slice(&bytes)));
    CHECK(memcmp(&described, &permit->denied, sizeof described) == 0);
    acl_user_describe_keys(&bytes, permit);
    acl_user_describe_channels(&bytes, permit);
    buf_release(&bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct slice words[WORDS_MAX];
    struct acl_user user;
    size_t count = 0;
    for (size_t start = 0, end = 0; start < length && count < WORDS_MAX; start = ++end) {
        while (end < length && bytes[end] != ' ')
            end++;
        words[count++] = slice_of(bytes + start, end - start);
    }
    if (count == 0)
        return 0;
    acl_user_parse(words[0], words + 1, count - 1, length % 2 == 0, &user);
    if (user.gaps[ACL_GAP_USER][0] == '\0')
        check_token(&user.permit);
    return 0;
}
