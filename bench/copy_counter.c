// A library for LD_PRELOAD that counts the bytes which a process and its libraries pass to memcpy
// and memmove. The count is a 64-bit number in the file $COPY_COUNTER_DIRECTORY/<pid>.
//
// Copies that the compiler has inlined, which are small, and copies in the kernel are not counted.
#undef _FORTIFY_SOURCE

#include <dlfcn.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

typedef void *copy_function(void *to, const void *from, size_t length);

copy_function memcpy, memmove;
// The names under which fortified programs call the same functions.
void *checked_memcpy(void *to, const void *from, size_t length) __asm__("__memcpy_chk");
void *checked_memmove(void *to, const void *from, size_t length) __asm__("__memmove_chk");

static _Atomic uint64_t uncounted;
static _Atomic uint64_t *counter = &uncounted;

__attribute__((constructor)) static void open_counter(void)
{
    char path[4096];
    const char *directory = getenv("COPY_COUNTER_DIRECTORY");
    if (directory == NULL)
        return;
    snprintf(path, sizeof path, "%s/%d", directory, (int)getpid());
    int file = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0 || ftruncate(file, sizeof *counter) != 0)
        abort();
    counter = mmap(NULL, sizeof *counter, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (counter == MAP_FAILED)
        abort();
    close(file);
}

static void *copy(void *to, const void *from, size_t length)
{
    static copy_function *_Atomic original;
    if (original == NULL)
        original = (copy_function *)dlsym(RTLD_NEXT, "memmove");
    atomic_fetch_add_explicit(counter, length, memory_order_relaxed);
    return original(to, from, length);
}

void *memcpy(void *to, const void *from, size_t length)
{
    return copy(to, from, length);
}

void *memmove(void *to, const void *from, size_t length)
{
    return copy(to, from, length);
}

void *checked_memcpy(void *to, const void *from, size_t length)
{
    return copy(to, from, length);
}

void *checked_memmove(void *to, const void *from, size_t length)
{
    return copy(to, from, length);
}
