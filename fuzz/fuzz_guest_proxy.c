// Any text is a proxy's URL or none, and any bytes are its response. A request always fits its
// buffer.
#include "adapter/guest_port/guest_proxy.h"
#include "base/check.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct guest_proxy proxy;
    struct buf request;
    char *text = memory_zeroed(length + 1, 1);
    if (length > 0)
        memcpy(text, bytes, length);
    enum err error = guest_proxy_read_response(slice_of(bytes, length), NULL);
    CHECK(error != ERR_OK || (length > 9 && bytes[9] == '2'));
    CHECK((guest_proxy_parse(text, &proxy, NULL) == ERR_OK) == (proxy.address.port != 0));
    proxy.exceptions = text;
    buf_init(&request, GUEST_PROXY_REQUEST_BYTES_MAX);
    (void)guest_proxy_serves(&proxy, &proxy.address);
    guest_proxy_append_request(&request, &proxy, &proxy.address);
    CHECK(!request.overflown);
    buf_release(&request);
    free(text);
    return 0;
}
