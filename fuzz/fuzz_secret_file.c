// Any secret file is either rejected or yields one non-empty line that is safe as a C string.
#include "base/check.h"
#include "base/secret_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct buf scratch;
    struct slice secret;
    struct errmsg problem;
    buf_init(&scratch, 2 * length + 1);
    if (secret_file_parse(slice_of(bytes, length), &scratch, &secret, &problem) == ERR_OK) {
        CHECK(secret.length > 0);
        CHECK(memchr(secret.bytes, '\n', secret.length) == NULL);
        CHECK(memchr(secret.bytes, '\0', secret.length) == NULL);
    }
    buf_release(&scratch);
    return 0;
}
