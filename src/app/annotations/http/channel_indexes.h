// Keeps an index (annotation_index.h) of each annotation channel on this node.
//
// An index is built from the store in the background, when the node starts or gets the channel. It
// then follows the change feed, so it does not matter where a note or a moderation record comes
// from. A replica counts its changes, also those that the feed does not report, such as a repair's
// removal of a damaged key. If the count differs from the changes that were seen, the index is
// built again.
//
// Invariants
//  1. channel_indexes_find returns only an index that agrees with a scan at that moment.
//  2. All indexes together stay within SHARE_INDEX, except for the notes of one step. A channel
//     that does not fit has no index.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_CHANNEL_INDEXES_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_CHANNEL_INDEXES_H

#include "app/annotations/annotation_index.h"
#include "app/annotations/annotation_selection.h"
#include "front/http/server/background_task.h"
#include "front/http/server/exchange.h"

extern const struct background_task channel_indexes_task;

// Returns the index of a channel that the client may read, for a listing with the mutes of `query`.
// Returns NULL if the listing must scan the channel. The index is borrowed until the next call.
const struct annotation_index *channel_indexes_find(const struct exchange *exchange,
                                                    struct slice channel,
                                                    const struct annotation_query *query);

// Reads the notes whose places the indexes have given to the selection, in the same turn. Returns
// false if the store has lost one of them. The listing must then scan.
bool channel_indexes_load(const struct exchange *exchange, struct annotation_selection *selection);

#endif
