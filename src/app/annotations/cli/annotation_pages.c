#include "app/annotations/cli/annotation_pages.h"

#include "base/check.h"
#include "cli/client/download.h"

#include <string.h>

enum { ANNOTATION_PAGES_MAX = 10000, ANNOTATION_PAGE_BYTES_MAX = 64 * 1024 * 1024 };

// `page` is the value of a Web Annotation document's "first" or "next" member. Returns the URL that
// it links to, or NULL if the page's items are embedded in the document or there is no page.
static const char *address_of(const json_t *page)
{
    const json_t *id = json_object_get(page, "id");
    if (json_object_get(page, "items") != NULL)
        return NULL;
    if (id == NULL)
        id = json_object_get(page, "@id");
    return json_string_value(json_is_string(page) ? page : id);
}

// Removes the link to the next page from `document` and stores its URL in `address`. Returns false
// if there is no next page on the same server.
static bool take_next(json_t *document, char address[DOWNLOAD_ADDRESS_BYTES_MAX])
{
    json_t *first = json_object_get(document, "first");
    const char *begins = address_of(first);
    json_t *holder = first != NULL && begins == NULL ? first : document;
    const char *name = begins != NULL ? "first" : "next";
    const char *next = begins != NULL ? begins : address_of(json_object_get(holder, "next"));
    char base[DOWNLOAD_ADDRESS_BYTES_MAX];
    memcpy(base, address, sizeof base);
    return next != NULL && download_resolve(base, next, address) && strcmp(base, address) != 0 &&
           json_object_del(holder, name) == 0;
}

static enum err fetch_annotation_page(const char *address, long timeout_ms, json_t **page,
                                      struct errmsg *detail)
{
    struct buf bytes;
    json_error_t error;
    buf_init(&bytes, ANNOTATION_PAGE_BYTES_MAX);
    enum err e = download(&bytes, address, ANNOTATION_PAGES_ACCEPT, timeout_ms, detail);
    *page = e == ERR_OK
                ? json_loadb((const char *)bytes.bytes, bytes.length, JSON_ALLOW_NUL, &error)
                : NULL;
    if (e == ERR_OK && *page == NULL)
        e = errmsg_set(detail, ERR_INVALID, "%.300s is not valid JSON: %.160s (line %d)", address,
                       error.text, error.line);
    buf_release(&bytes);
    return e;
}

enum err annotation_pages_fetch(json_t **document, const char *address, long timeout_ms,
                                struct errmsg *detail)
{
    char next[DOWNLOAD_ADDRESS_BYTES_MAX];
    enum err e = ERR_OK;
    json_t *page = *document;
    if (strlen(address) >= sizeof next)
        return ERR_OK;
    memcpy(next, address, strlen(address) + 1);
    for (size_t count = 1; e == ERR_OK && take_next(page, next); count++) {
        if (count == 1) {
            *document = json_array();
            CHECK(*document != NULL && json_array_append_new(*document, page) == 0);
        }
        e = count < ANNOTATION_PAGES_MAX
                ? fetch_annotation_page(next, timeout_ms, &page, detail)
                : errmsg_set(detail, ERR_TOO_LARGE, "cannot import more than %d pages from %.300s",
                             ANNOTATION_PAGES_MAX, address);
        if (e == ERR_OK)
            CHECK(json_array_append_new(*document, page) == 0);
    }
    return e;
}
