// Callbacks through which an application keeps state in the HTTP server, and works on it between
// requests. All of them run on the server's thread.
#ifndef BRUSIO_FRONT_HTTP_SERVER_BACKGROUND_TASK_H
#define BRUSIO_FRONT_HTTP_SERVER_BACKGROUND_TASK_H

#include <stdbool.h>

struct front;

struct background_task {
    // Called when the server opens. Returns the state, which handlers find in `front->task_state`.
    void *(*begin)(struct front *front);
    bool (*is_due)(const void *state); // called in every iteration of the event loop
    void (*run)(void *state);          // does a short step of the work
    void (*end)(void *state);          // frees the state when the server closes
};

#endif
