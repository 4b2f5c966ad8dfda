// Parses the values of the options that correspond to settings of redis.conf.
//
// A function prints an error to standard error before it returns false. `settings` may borrow
// `text`.
#ifndef BRUSIO_PROG_BRUSIOD_REDIS_OPTIONS_H
#define BRUSIO_PROG_BRUSIOD_REDIS_OPTIONS_H

#include "prog/brusiod/daemon_options.h"

bool redis_options_take_socket(struct resp_settings *settings, const char *text);
bool redis_options_take_socket_mode(struct resp_settings *settings, const char *text);
bool redis_options_take_disabled(struct resp_settings *settings, const char *text);
bool redis_options_take_events(struct resp_settings *settings, const char *text);
bool redis_options_take_slowlog_threshold(struct resp_settings *settings, const char *text);
bool redis_options_take_save(struct resp_settings *settings, const char *text);
// Writes the absolute path to `path`, which `settings` borrows.
bool redis_options_take_snapshot_file(struct resp_settings *settings, const char *text,
                                      char path[PATH_MAX]);

// Checks the combination of the settings. `is_alone` says that the node joins no other.
bool redis_options_agree(const struct resp_settings *settings, bool is_alone);

// Returns the part of the Redis server's configuration that the options determine. It borrows them.
struct resp_server_config redis_options_configure(const struct daemon_options *options);

#endif
