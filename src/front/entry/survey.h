// A survey asks every live member about itself, for the routes that describe the whole cluster.
// The HTTP server starts one as a redis_call, and the Redis server sends it as a query (broker.h).
//
// The call's only reply is a RESP string. For each node that has answered, the string holds the
// node's ID (1 byte) and its length-prefixed report:
//
//   topic             report
//   SURVEY_HISTORY    a JSON object with the fields of GET /v1/history
//   SURVEY_COMMANDS   two RESP arrays: the entries of SLOWLOG GET, and for each command its name,
//                     calls, failed calls and microseconds
//   SURVEY_CLIENTS    the lines of CLIENT LIST that the caller's token may see
//   SURVEY_CROSS_SLOT the number of entries, and for each a database number, a length-prefixed
//                     command name and its calls in the last day (front/resp/stats/cross_slot.h)
#ifndef BRUSIO_FRONT_ENTRY_SURVEY_H
#define BRUSIO_FRONT_ENTRY_SURVEY_H

// The numbers are sent between nodes.
enum survey_topic {
    SURVEY_NONE,
    SURVEY_HISTORY,
    SURVEY_COMMANDS,
    SURVEY_CLIENTS,
    SURVEY_CROSS_SLOT
};

#endif
