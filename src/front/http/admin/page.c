#include "front/http/admin/page.h"

#include "front/http/server/compression.h"
#include "front/http/server/conditions.h"
#include "front/http/server/handlers.h"
#include "front/http/server/router.h"

#include <strings.h>

// This Content-Security-Policy allows resources from this node only, and forbids framing.
static const char POLICY[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
    "connect-src 'self'; worker-src 'self'; manifest-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'";

// Distinguishes the ETag of a compressed file from that of the uncompressed file.
enum { FORM_PACKED = 1 };

static const struct page_file *find(struct slice name)
{
    for (size_t i = 0; i < page_files_count; i++) {
        if (slice_equal(slice_of_text(page_files[i].name), name))
            return &page_files[i];
    }
    return NULL;
}

// Returns whether the request header contains `word`, ignoring case. A value with ";q=0" (not
// acceptable) also matches, which is harmless because browsers do not send it.
static bool header_contains(const struct exchange *exchange, const char *header, const char *word)
{
    struct slice text = exchange_header(exchange, header);
    size_t length = strlen(word);
    for (size_t at = 0; at + length <= text.length; at++) {
        if (strncasecmp((const char *)text.bytes + at, word, length) == 0)
            return true;
    }
    return false;
}

bool page_is_wanted(const struct exchange *exchange)
{
    return header_contains(exchange, "Accept", "text/html");
}

// A service worker controls only the paths below its own, so it has a route beside the root path.
static struct slice requested_name(const struct exchange *exchange)
{
    if (strcmp(exchange->route->path, "/service-worker.js") == 0)
        return slice_of_text("service-worker.js");
    return exchange->rest.length == 0 ? slice_of_text("index.html") : exchange->rest;
}

void handle_page(struct exchange *exchange)
{
    const struct page_file *file = find(requested_name(exchange));
    if (file == NULL) {
        exchange_fail(exchange, 404, "not_found",
                      "the web page has no such file; open / in a browser");
        return;
    }
    // The relative URLs in index.html resolve only from the root path, so browsers are redirected
    // there.
    if (strcmp(file->name, "index.html") == 0 && strcmp(exchange->route->path, "/") != 0 &&
        page_is_wanted(exchange)) {
        exchange_empty(exchange, 302);
        exchange->answer.location = "../";
        return;
    }
    bool packed = compression_is_accepted(exchange);
    if (!conditions_check_read(exchange, (struct stamp){.counter = file->sum, .id = file->sum},
                               packed ? FORM_PACKED : 0))
        return;
    exchange_bytes(exchange, 200, file->type, packed ? file->packed : file->plain);
    exchange->answer.coding = packed ? "gzip" : NULL;
    exchange->answer.vary = "Accept-Encoding";
    exchange->answer.policy = POLICY;
}
