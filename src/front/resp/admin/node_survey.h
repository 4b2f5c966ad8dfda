// Sends a survey (front/entry/survey.h) to the members, and writes this node's reports.
//
// The query's only string is the topic (1 byte), followed by an encoded client filter.
#ifndef BRUSIO_FRONT_RESP_ADMIN_NODE_SURVEY_H
#define BRUSIO_FRONT_RESP_ADMIN_NODE_SURVEY_H

#include "front/entry/survey.h"
#include "front/resp/connection/client.h"

// Starts the query of a client that has no command in progress.
void node_survey_begin(struct client *client, enum survey_topic topic);

// The query_handler of QUERY_SURVEY. Appends nothing if the topic is unknown.
void node_survey_answer(struct resp *resp, struct slice question, struct buf *answer);

#endif
