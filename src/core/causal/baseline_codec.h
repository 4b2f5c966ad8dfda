// Creates and encodes baselines, and encodes sets by reference to them (rule R46). The decoders
// accept any bytes, and fail the cursor if those are invalid.
#ifndef BRUSIO_CORE_CAUSAL_BASELINE_CODEC_H
#define BRUSIO_CORE_CAUSAL_BASELINE_CODEC_H

#include "core/causal/knowledge.h"

// The limit of an encoded chain, which has to fit into a stability record.
#define BASELINE_CHAIN_BYTES_MAX (6u << 20)

// Moves the origins that the set lists into a new baseline, a child of the set's own. Returns false
// and changes nothing if the set lists none, or if the chain is full.
bool baseline_extend(struct knowledge *set);

void baseline_encode(struct buf *out, const struct baseline *baseline);
// Replaces the reference `*chain` with one to the decoded child.
void baseline_decode(struct cursor *in, struct baseline **chain);

// The name of the empty baseline takes no bytes. Any other name is invalid as the start of a set.
void baseline_name_encode(struct buf *out, struct baseline_name name);
struct baseline_name baseline_name_decode(struct cursor *in);

// Encodes a set for a reader that has the chain `shared`. Without a common baseline, the result is
// that of knowledge_encode.
void baseline_encode_set(struct buf *out, const struct knowledge *set, struct baseline *shared);
// `out` must be empty, and stays so if the cursor fails. Returns false if the cursor fails only
// because `chain` lacks the set's baseline.
bool baseline_decode_set(struct cursor *in, struct baseline *chain, struct knowledge *out);

// A locator names baselines of a chain at growing distances from its end, as in Git's negotiation.
void baseline_locator_encode(struct buf *out, struct baseline *chain);
// Returns the newest of the named baselines that `chain` has, borrowed from `chain`.
struct baseline *baseline_locator_decode(struct cursor *in, struct baseline *chain);

#endif
