// Tells followers what happens to the cluster, and how it does when that has changed.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_NEWS_H
#define BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_NEWS_H

#include "front/http/server/front.h"

// How often it is looked at how the cluster does, while somebody follows.
#define CLUSTER_NEWS_US (UINT64_C(250) * 1000)

// To be called in each run of the server while cluster_news_is_due.
void cluster_news_run(struct front *front);
bool cluster_news_is_due(const struct front *front);

// Appends an event, without an id, that says how the cluster does.
void cluster_news_append(const struct front *front, struct buf *out);

#endif
