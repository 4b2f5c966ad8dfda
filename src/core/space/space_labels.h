// The secondary index from labels (index terms) to keys. space_labels.c updates it on each change,
// and space_relabel.c rebuilds it.
#ifndef BRUSIO_CORE_SPACE_SPACE_LABELS_H
#define BRUSIO_CORE_SPACE_SPACE_LABELS_H

#include "core/space/space.h"

// Loads the progress of the secondary index build. Returns ERR_IO or ERR_CORRUPT for store errors.
WARN_UNUSED enum err space_labels_load(struct space *space);
// Updates the secondary index after a change to the loaded key (space_hand_load). It must run
// before the versions are stored.
void space_hand_label(struct space *space, struct effects *effects, struct slice key,
                      const struct operation *arrived);
// Inserts the secondary index rows for all current versions of the key that space_hand_load loaded.
void space_hand_label_all(struct space *space, struct effects *effects, struct slice key);

#endif
