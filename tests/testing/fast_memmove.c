// Replaces memmove() in all programs of a sanitized build. AddressSanitizer's own version copies
// one byte at a time, which would take a tenth of the tests' CPU time. This one checks the same
// ranges, and leaves only an invalid call to the sanitizer, which reports it.
#include <stddef.h>

void *first_poisoned(const void *bytes, size_t size) __asm__("__asan_region_is_poisoned");
void *sanitizer_memmove(void *to, const void *from, size_t size) __asm__("__real_memmove");
void libc_bcopy(const void *from, void *to, size_t size) __asm__("bcopy");
void *fast_memmove(void *to, const void *from, size_t size) __asm__("__wrap_memmove");

void *fast_memmove(void *to, const void *from, size_t size)
{
    if ((ptrdiff_t)size < 0 || first_poisoned(from, size) || first_poisoned(to, size))
        return sanitizer_memmove(to, from, size);
    libc_bcopy(from, to, size);
    return to;
}
