// Encodes Redis commands for a simulated node as front/resp does, and reads their RESP2 replies.
#ifndef BRUSIO_SIM_RUNS_REDIS_CALL_H
#define BRUSIO_SIM_RUNS_REDIS_CALL_H

#include "core/command/program.h"
#include "sim/cluster/cluster_sim.h"

// Initializes `program` with the header of an administrator's connection.
void redis_call_begin(struct buf *program, struct slice attachments);
// Appends a command whose arguments are separated by spaces.
void redis_call_add(struct buf *program, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

// Sends `request` to a node with these commands as its program. Several commands are separated by
// semicolons, and run as one MULTI.
void redis_call_send(struct sim_node *node, const struct request *request, host_reply *reply,
                     void *context, const char *format, ...) __attribute__((format(printf, 5, 6)));

// Reads the result of the first transaction. Returns the error of the request or of the
// transaction; a WATCH that failed gives ERR_MISMATCH.
enum err redis_call_result(const struct reply *reply, struct result *out);

// Converts a simple RESP2 reply to the reply of a plain request. The value is a string or the
// digits of an integer. Null gives ERR_NOT_FOUND, and an error gives ERR_INVALID.
struct reply redis_call_reply(struct slice resp);

#endif
