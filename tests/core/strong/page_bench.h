// A shard bench with caches, whose requests read and edit the record KEY as the pager does a page.
#ifndef BRUSIO_TESTS_CORE_STRONG_PAGE_BENCH_H
#define BRUSIO_TESTS_CORE_STRONG_PAGE_BENCH_H

#include "damage_bench.h"

enum { PAGE_BYTES = 1000 };

// The page is blank, and is cached and warm on P.
struct strong_bench *page_bench_new(void);

// Sends a request that appends `letter` to the page's text, or reads the text if `letter` is 0.
uint64_t page_request(struct strong_bench *bench, node_id id, char letter);

// These two run the bench. page_append writes at P.
void page_append(struct strong_bench *bench, char letter);
bool page_reads(struct strong_bench *bench, node_id id, const char *text);

// Returns whether the node's durable store has the page with this text.
bool page_is_stored(const struct strong_bench *bench, node_id id, const char *text);

#endif
