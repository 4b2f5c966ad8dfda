// Starts the daemon's helper threads, which leave all asynchronous signals to the event loop.
#ifndef BRUSIO_BASE_THREAD_H
#define BRUSIO_BASE_THREAD_H

#include <pthread.h>

// Runs `run(argument)` on a new thread, which is detached if `out` is NULL. Returns 0, or an error
// number of pthread_create.
int thread_start(void *(*run)(void *), void *argument, pthread_t *out);

#endif
