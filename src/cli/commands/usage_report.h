// Adds up the pages of GET /v1/usage. The memory use does not depend on the number of keys.
//
// Invariants
//  1. The sums of the types equal the total. So do the sums of the prefixes and `other`.
//  2. A prefix is either counted completely or not at all, because the report accepts no new prefix
//     once it has USAGE_PREFIXES_MAX.
#ifndef BRUSIO_CLI_COMMANDS_USAGE_REPORT_H
#define BRUSIO_CLI_COMMANDS_USAGE_REPORT_H

#include <jansson.h>
#include <stdint.h>

enum { USAGE_PREFIXES_MAX = 10000, USAGE_LARGEST_KEYS = 20 };

// A sum is an object with "keys", "bytes", "keys_without_ttl" and "bytes_without_ttl". All pointers
// are owned.
struct usage_report {
    json_t *total;
    json_t *other;    // the sum of the prefixes that did not fit
    json_t *prefixes; // sums with their prefix, by that prefix
    json_t *types;    // sums with their type, by that type
    json_t *largest;  // an array of keys, the largest first
    uint64_t slots;
    uint64_t slots_done;
};

void usage_report_init(struct usage_report *report);
void usage_report_release(struct usage_report *report);

// `page` is borrowed.
void usage_report_add(struct usage_report *report, const json_t *page);

// Returns a field of a sum, a key or a page, or 0 if it has none.
uint64_t usage_number(const json_t *object, const char *name);

// Returns the report as `brusio usage --json` prints it, without "complete". Prefixes beyond the
// `prefixes_max` largest are added to "other_prefixes". The caller owns the result.
json_t *usage_report_json(const struct usage_report *report, size_t prefixes_max);

#endif
