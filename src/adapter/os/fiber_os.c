// swapcontext changes the signal mask, which costs a system call for each switch. A fiber is
// therefore entered once with setcontext, and later switches use siglongjmp. The fortified variant
// of that function refuses to jump to another stack.
#undef _FORTIFY_SOURCE

#include "adapter/os/fiber_os.h"

#include "base/check.h"

#include <setjmp.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>

#if defined(__SANITIZE_ADDRESS__)
#define HAS_ADDRESS_SANITIZER
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HAS_ADDRESS_SANITIZER
#endif
#endif

#ifdef HAS_ADDRESS_SANITIZER
#include <sanitizer/asan_interface.h>
#elif defined(__SANITIZE_THREAD__)
#include <sanitizer/tsan_interface.h>
#endif

// Only the pages that a fiber touches take memory.
enum { STACK_BYTES = 8 << 20, GUARD_BYTES = 1 << 20 };

// One side of a switch: the fiber, or the code that resumed it.
struct side {
    sigjmp_buf point;
    const void *stack;
    size_t stack_bytes;
    void *sanitizer_stack;
};

struct fiber {
    void (*run)(void *context);
    void *context;
    void *mapping; // the guard pages, followed by the stack
    bool has_started;
    struct side own;
    struct side caller;
};

// makecontext can pass only integers to the function that it starts.
static _Thread_local struct fiber *starting;

#ifdef HAS_ADDRESS_SANITIZER
static void begin_switch(struct side *from, const struct side *to)
{
    __sanitizer_start_switch_fiber(&from->sanitizer_stack, to->stack, to->stack_bytes);
}

static void end_switch(struct side *from, const struct side *to)
{
    __sanitizer_finish_switch_fiber(to->sanitizer_stack, &from->stack, &from->stack_bytes);
}
#elif defined(__SANITIZE_THREAD__)
// As a function of its own, this would be entered on one shadow stack and left on another.
__attribute__((always_inline)) static inline void begin_switch(struct side *from,
                                                               const struct side *to)
{
    from->sanitizer_stack = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(
        to->sanitizer_stack != NULL ? to->sanitizer_stack : __tsan_create_fiber(0), 0);
}
#else
static void begin_switch(struct side *from, const struct side *to)
{
    (void)from;
    (void)to;
}
#endif

#ifndef HAS_ADDRESS_SANITIZER
static void end_switch(struct side *from, const struct side *to)
{
    (void)from;
    (void)to;
}
#endif

static void suspend(struct fiber *fiber)
{
    if (sigsetjmp(fiber->own.point, 0) == 0) {
        begin_switch(&fiber->own, &fiber->caller);
        siglongjmp(fiber->caller.point, 1);
    }
    end_switch(&fiber->caller, &fiber->own);
}

static void run_forever(void)
{
    struct fiber *fiber = starting;
    end_switch(&fiber->caller, &fiber->own);
    for (;;) {
        fiber->run(fiber->context);
        suspend(fiber);
    }
}

// The sanitizer would keep the guard zones of this frame, which is left without a return.
__attribute__((no_sanitize_address, noinline)) static void start(struct fiber *fiber)
{
    ucontext_t context;
    CHECK(getcontext(&context) == 0);
    context.uc_stack.ss_sp = (char *)fiber->mapping + GUARD_BYTES;
    context.uc_stack.ss_size = STACK_BYTES;
    context.uc_link = NULL;
    makecontext(&context, run_forever, 0);
    fiber->has_started = true;
    starting = fiber;
    begin_switch(&fiber->caller, &fiber->own);
    CHECK(setcontext(&context) == 0);
}

static void resume(struct fiber *fiber)
{
    if (sigsetjmp(fiber->caller.point, 0) == 0) {
        if (!fiber->has_started)
            start(fiber);
        begin_switch(&fiber->caller, &fiber->own);
        siglongjmp(fiber->own.point, 1);
    }
    end_switch(&fiber->own, &fiber->caller);
}

static struct fiber *create(void (*run)(void *context), void *context)
{
    char *mapping = mmap(NULL, GUARD_BYTES + STACK_BYTES, PROT_NONE,
                         MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0);
    if (mapping == MAP_FAILED)
        return NULL;
    if (mprotect(mapping + GUARD_BYTES, STACK_BYTES, PROT_READ | PROT_WRITE) != 0) {
        CHECK(munmap(mapping, GUARD_BYTES + STACK_BYTES) == 0);
        return NULL;
    }
    // A huge page would make even a shallow stack take 2 MiB.
    (void)madvise(mapping + GUARD_BYTES, STACK_BYTES, MADV_NOHUGEPAGE);
    struct fiber *fiber = memory_new(sizeof *fiber);
    *fiber = (struct fiber){.run = run,
                            .context = context,
                            .mapping = mapping,
                            .own = {.stack = mapping + GUARD_BYTES, .stack_bytes = STACK_BYTES}};
    return fiber;
}

static void destroy(struct fiber *fiber)
{
#ifdef __SANITIZE_THREAD__
    if (fiber->has_started)
        __tsan_destroy_fiber(fiber->own.sanitizer_stack);
#endif
    CHECK(munmap(fiber->mapping, GUARD_BYTES + STACK_BYTES) == 0);
    free(fiber);
}

const struct fiber_ops fiber_os_ops = {
    .create = create, .resume = resume, .suspend = suspend, .destroy = destroy};
