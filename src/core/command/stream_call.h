// The arguments and replies that the stream commands have in common.
//
// As in call.h, a function that returns bool and takes a call writes Redis' error reply before it
// returns false.
#ifndef BRUSIO_CORE_COMMAND_STREAM_CALL_H
#define BRUSIO_CORE_COMMAND_STREAM_CALL_H

#include "core/command/collection_call.h"
#include "core/tree/stream_group.h"

#define STREAM_ID_TEXT_BYTES_MAX (20 + 1 + 20)

// Parses a stream ID of the form "MS-SEQUENCE" or "MS". The second form gets the sequence number
// `default_sequence`.
bool stream_id_parse(struct slice text, uint64_t default_sequence, struct stream_id *out);
// Formats a stream ID as "MS-SEQUENCE". The result points into `text`.
struct slice stream_id_format(struct stream_id id, char text[STREAM_ID_TEXT_BYTES_MAX]);

bool call_invalid_id(struct call *call);
// Parses the id in argument `i`. Its sequence number is 0 by default.
bool call_stream_id(struct call *call, size_t i, struct stream_id *out);
// Checks that all arguments from `first` on are ids.
bool call_check_ids(struct call *call, size_t first);
// These functions parse the start and the end of a range of stream IDs, as in XRANGE. The argument
// is an ID, "-", "+", or "(ID" for an exclusive bound. The result is always inclusive.
bool call_range_start(struct call *call, size_t i, struct stream_id *out);
bool call_range_end(struct call *call, size_t i, struct stream_id *out);
// Parses a COUNT option in which a negative number means 0.
bool call_stream_count(struct call *call, size_t i, uint64_t *out);

// Returns which of the options KEEPREF, DELREF and ACKED argument `i` is. Writes no reply.
enum deletion_mode call_deletion_mode(const struct call *call, size_t i);

// Opens the stream whose key is argument `i`, or replies with WRONGTYPE. After a success, the
// caller must close the stream.
WARN_UNUSED bool call_open_stream(struct call *call, size_t i, struct stream *out);
// Opens the stream in argument `key` and finds the group in argument `name`. After a success, the
// caller must close the stream. `context` is appended to the error NOGROUP.
WARN_UNUSED bool call_open_group(struct call *call, size_t key, size_t name, const char *context,
                                 struct stream *stream, struct stream_group *out);
// Finds the group in argument 3 of an XGROUP or XINFO subcommand.
bool call_find_group(struct call *call, struct stream *stream, struct stream_group *out);
// Replies that the options of a subcommand of `parent`, such as "XINFO", are invalid.
bool call_subcommand_error(struct call *call, const char *parent);

// Returns the time since `then_ms`. It is 0 if a former primary's clock was ahead.
uint64_t call_elapsed_ms(const struct call *call, uint64_t then_ms);

void write_stream_id(struct writer *out, struct stream_id id);
// Writes the ID and the fields of the stream entry that the cursor `at` points to.
void write_stream_entry(struct writer *out, const struct tree_cursor *at);
// Writes the stream entries at the positions in `range` as an array.
void write_stream_entries(struct writer *out, struct stream *stream, struct rank_range range,
                          bool is_reversed);

#endif
