// The URL of a Redis or Valkey server:
//
//     SCHEME://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE][?PARAMETER=FILE&...]
//
// The schemes are redis and valkey, or rediss and valkeys for TLS. The parameters are those of
// redis-py: ssl_ca_certs, ssl_certfile and ssl_keyfile. Error messages never quote the URL, which
// may contain a password.
#ifndef BRUSIO_CLI_CLIENT_REDIS_URL_H
#define BRUSIO_CLI_CLIENT_REDIS_URL_H

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

// The strings are owned, and NULL if the URL lacks that part.
struct redis_url {
    bool has_tls;
    char *host; // an IPv6 address is in brackets
    char *port;
    char *user;
    char *password;
    int64_t database; // -1 if absent
    char *authorities_file;
    char *certificate_file;
    char *key_file;
};

// Returns true if `text` looks like a URL of any scheme, and must therefore not be printed.
bool redis_url_is_url(const char *text);

// The caller releases `out`, also after ERR_INVALID.
WARN_UNUSED enum err redis_url_parse(const char *text, struct redis_url *out,
                                     struct errmsg *detail);
void redis_url_release(struct redis_url *url);

#endif
