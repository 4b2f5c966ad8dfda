// Parses the values of the options that correspond to settings of redis.conf.
//
// Each function prints an error to standard error before it returns false. `settings` may borrow
// `text`.
#ifndef BRUSIO_PROG_BRUSIOD_REDIS_OPTIONS_H
#define BRUSIO_PROG_BRUSIOD_REDIS_OPTIONS_H

#include "front/resp/connection/resp_settings.h"

bool redis_options_take_socket(struct resp_settings *settings, const char *text);
bool redis_options_take_socket_mode(struct resp_settings *settings, const char *text);
bool redis_options_take_disabled(struct resp_settings *settings, const char *text);
bool redis_options_take_events(struct resp_settings *settings, const char *text);
bool redis_options_take_slowlog_threshold(struct resp_settings *settings, const char *text);

// Checks the combination of the settings.
bool redis_options_agree(const struct resp_settings *settings);

#endif
