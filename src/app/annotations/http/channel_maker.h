// Creates the channels that an invitation or a grant of access names, so that they exist when the
// person looks for them.
//
// The request's state, `exchange->work`, must have a `struct channel_maker` as its first member.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_CHANNEL_MAKER_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_CHANNEL_MAKER_H

#include "front/http/server/exchange.h"
#include "people/person.h"

struct channel_maker {
    const char *names[PERSON_GRANTS_MAX]; // borrowed
    unsigned count;                       // how many channels in `names` remain to be created
    exchange_step *then;
};

// Creates the annotations keyspace and the channels in `names` if they do not exist. Continues with
// `then`, or sends the error response.
void channel_maker_run(struct exchange *exchange, exchange_step *then);

#endif
