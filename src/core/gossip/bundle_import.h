// What a bundle does to a space (rule R14).
//
// Promise
//  1. Nothing is applied that is damaged, or of another space: the bytes are read once to check
//     them, up to a checkpoint or the end, and once more to apply them.
//  2. Each operation is applied like one that a session brought. What the exporter knew is taken
//     over only when all of the bundle was applied, and all that it builds on is known here by
//     then: what the exporter left out because the receiver was said to know it, and what was
//     dropped under its horizon.
//  3. Importing a bundle again, or an old one, changes nothing.
//  4. An untrusted import accepts all data that a valid seal covers. From unsealed data, it applies
//     only complete operations whose dots are stable, and ignores the final version vector.
//
// The stability record is the caller's to judge, whatever became of the close. It does not pace
// itself: the caller feeds no more while the space's overlay has much that is not durable.
#ifndef BRUSIO_CORE_GOSSIP_BUNDLE_IMPORT_H
#define BRUSIO_CORE_GOSSIP_BUNDLE_IMPORT_H

#include "core/gossip/bundle.h"
#include "core/space/space.h"

enum bundle_verdict {
    BUNDLE_APPLIED,
    BUNDLE_REFUSED, // an operation was not taken: no room, past a limit, or bad
    BUNDLE_GAP,     // this peer lacks some of `since`: of what it was said to know
    BUNDLE_BEHIND,  // this peer lacks some of the exporter's horizon
    BUNDLE_VERDICT_COUNT
};

struct bundle_import {
    struct space *space; // borrowed
    bool is_untrusted;   // the caller sets it, and only for a signed space
    // The caller sets it to fill an empty space from a backup. Such a space has no version that the
    // horizon could have deleted. If it is not signed, it may also have another ID (rule R34).
    bool restores;
    struct bundle_reader checker; // reads ahead of `reader`; the caller sets its `seal_key`
    struct bundle_reader reader;
    uint64_t intact_bytes; // length of the prefix that has passed the check and may be applied
    bool is_checked;       // the whole file has passed the check
    uint64_t outcomes[SPACE_OUTCOME_COUNT]; // of its operations
    uint64_t operations;                    // in it, once checked
};

void bundle_import_init(struct bundle_import *import, struct space *space);
void bundle_import_release(struct bundle_import *import);

// The next bytes of the file, at most BUNDLE_PORTION_BYTES_MAX. ERR_CORRUPT, ERR_VERSION as
// bundle_read_next, `checker.position` says where; ERR_FOREIGN: a bundle of another space.
WARN_UNUSED enum err bundle_import_check(struct bundle_import *import, struct slice portion);
// Ends the check. ERR_CORRUPT when the file was cut.
WARN_UNUSED enum err bundle_import_checked(struct bundle_import *import);

// Called for operations that were news. NULL: nobody wants to know.
typedef void bundle_news(void *context, struct space *space, struct dot dot);

// Once more from its beginning, the file up to `intact_bytes`. Errors as above: the file is another
// one by now; what was applied stays, and nothing is claimed.
WARN_UNUSED enum err bundle_import_apply(struct bundle_import *import, struct effects *effects,
                                         struct slice portion, bundle_news *news, void *context);
// Applies the close, if it may be. ERR_CORRUPT when there was less than was checked, ERR_TOO_LARGE
// past the bounds of knowledge. From then on, until the release, `reader.header` and `reader.close`
// are those of a whole bundle.
WARN_UNUSED enum err bundle_import_close(struct bundle_import *import, struct effects *effects,
                                         enum bundle_verdict *out);

#endif
