// How an application of the server tells its news to followers (news.h).
//
// Promise: nothing is called before the first reader follows; then all is called from the server's
// thread, `end` once, when the server closes.
#ifndef BRUSIO_FRONT_HTTP_SERVER_REPORTER_H
#define BRUSIO_FRONT_HTTP_SERVER_REPORTER_H

#include <stdbool.h>

struct front;

struct reporter {
    void *(*begin)(struct front *front); // gives the report that the others take; borrows the front
    bool (*is_due)(const void *report);
    void (*run)(void *report); // tells some of what is new
    void (*end)(void *report); // the host may still owe it replies, and answers them after that
};

#endif
