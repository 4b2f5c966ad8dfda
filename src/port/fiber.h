// Fibers: functions that run on their own stack, and can therefore be suspended at any depth.
//
// A fiber runs on the caller's thread, and only inside `resume`. Nothing runs concurrently, so a
// simulation with fibers stays deterministic.
#ifndef BRUSIO_PORT_FIBER_H
#define BRUSIO_PORT_FIBER_H

struct fiber;

struct fiber_ops {
    // Returns a fiber that has not started, or NULL if there is no memory for its stack.
    struct fiber *(*create)(void (*run)(void *context), void *context);
    // Runs the fiber until it suspends itself or `run` returns. If the fiber is not suspended,
    // `run` starts from the beginning.
    void (*resume)(struct fiber *fiber);
    // Called on the fiber. Makes `resume` return.
    void (*suspend)(struct fiber *fiber);
    // The fiber must be neither running nor suspended.
    void (*destroy)(struct fiber *fiber);
};

#endif
