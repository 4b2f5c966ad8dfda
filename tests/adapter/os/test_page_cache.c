#include "adapter/os/page_cache.h"
#include "testing.h"

#include <sys/mman.h>
#include <unistd.h>

TEST(test_page_cache__answers_for_an_address_inside_a_page)
{
    size_t page_bytes = (size_t)getpagesize();
    uint8_t *pages =
        mmap(NULL, 2 * page_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    assert_true(pages != MAP_FAILED);
    pages[0] = 1;
    assert_true(page_cache_has(pages + page_bytes / 2));
    assert_false(page_cache_has(pages + page_bytes));
    assert_false(page_cache_has(pages + page_bytes + page_bytes / 2));
    assert_int_equal(munmap(pages, 2 * page_bytes), 0);
}
