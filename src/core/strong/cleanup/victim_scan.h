// Finds the keys that a primary should evict next (rule 68).
//
// The scan circles over the primary's keys like the hand of the CLOCK algorithm, and lists those
// whose rank is below a cutoff (cutoff.h). Expired and flushed keys rank lowest. With LRU and LFU,
// the keys of which no use is remembered come next, by their versions, and then the others, by
// their last uses or frequencies. The other policies rank by expiry time or at random.
//
// If the policy allows only keys with a TTL and those are rare, the scan reads the expiry index
// instead of the records.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_VICTIM_SCAN_H
#define BRUSIO_CORE_STRONG_CLEANUP_VICTIM_SCAN_H

#include "core/strong/cleanup/cutoff.h"
#include "core/strong/execution/execution.h"

#define VICTIMS_MAX 64u

// A zeroed struct is a scan at its start.
struct victim_scan {
    // The caller removes these from the end. They may have changed since they were found.
    struct store_key victims[VICTIMS_MAX];
    unsigned victim_count;
    // The rounds that have ended since the caller last set this to 0, which it does for each
    // eviction. After a few, the scan lists keys of any rank: all may be in constant use.
    unsigned idle_rounds;

    enum { PASS_NONE, PASS_RECORDS, PASS_EXPIRIES, PASS_FINISHED } pass;
    enum eviction_order order;
    // The expiry index does not show that a TTL was extended. If the order needs that, the pass
    // lists all keys, and victim_scan_confirm ranks them by their records.
    bool lists_all;
    uint64_t pass_keys;
    bool is_one_round; // the current round began together with the pass
    struct record_scan records;
    struct table_scan expiries;
    struct cutoff cutoff;
};

enum victim_result {
    VICTIMS_CONTINUE,
    VICTIMS_PAUSED, // the budget is spent, or records are being fetched
    VICTIMS_NONE    // there are no keys, or a whole round at any rank has led to no eviction
};

// Continues the scan. The list of victims must be empty.
enum victim_result victim_scan_step(struct victim_scan *scan, struct execution *execution,
                                    const struct quota *quota, struct budget *budget);

// Returns false if a victim's newest record or last use ranks it too high.
bool victim_scan_confirm(struct victim_scan *scan, struct execution *execution, struct slice name,
                         const struct record *record);

#endif
