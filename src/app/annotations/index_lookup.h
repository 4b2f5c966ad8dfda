// Answers listings from a channel's index (annotation_index.h).
//
// Each function has the effect of offering all of the channel's visible notes to the selection, the
// tally or the counts. Its cost does not depend on the number of notes, except that it visits those
// of muted authors, and on the last page those that are dated in the future.
#ifndef BRUSIO_APP_ANNOTATIONS_INDEX_LOOKUP_H
#define BRUSIO_APP_ANNOTATIONS_INDEX_LOOKUP_H

#include "app/annotations/annotation_index.h"
#include "app/annotations/annotation_selection.h"
#include "app/annotations/annotation_tally.h"
#include "app/annotations/tag_counts.h"

// Returns whether the query's mutes apply to a note only if a signature is good that the index has
// not checked. index_lookup_page and index_lookup_tags cannot answer such a query.
bool index_lookup_needs_signatures(const struct annotation_index *index,
                                   const struct annotation_query *query);

// The query must be indexed (annotation_query_is_indexed). The selection gets only the places of
// the notes, and annotation_selection_load adds their contents. Returns false if too many notes
// match `since` to count them at once. The selection can then only be released.
WARN_UNUSED bool index_lookup_page(const struct annotation_index *index,
                                   struct annotation_selection *selection);

// Applies only the mutes of the query.
void index_lookup_tags(const struct annotation_index *index, const struct annotation_query *query,
                       struct tag_counts *counts);

struct annotation_tally index_lookup_tally(const struct annotation_index *index);

#endif
