#include "prog/brusiod/token_watch.h"

#include "prog/brusiod/setting_values.h"

#include <stdio.h>

enum { CHECK_INTERVAL_MS = 5000 };

void token_watch_init(struct token_watch *watch, const struct daemon_options *options,
                      struct http_server *http, struct resp_server *redis)
{
    *watch = (struct token_watch){.http = http, .redis = redis};
    snprintf(watch->path, sizeof watch->path, "%s", options->token_file);
    memcpy(watch->token, options->token, sizeof watch->token);
}

static enum err set_token(struct token_watch *watch, const char token[SECRET_BYTES_MAX + 1],
                          struct errmsg *detail)
{
    enum err error = http_server_set_token(watch->http, token, detail);
    if (error == ERR_OK)
        error = resp_server_set_token(watch->redis, token, detail);
    if (error == ERR_OK)
        memcpy(watch->token, token, sizeof watch->token);
    return error;
}

enum err token_watch_switch(struct token_watch *watch, const struct daemon_options *options,
                            struct errmsg *detail)
{
    snprintf(watch->path, sizeof watch->path, "%s", options->token_file);
    return set_token(watch, options->token, detail);
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

void token_watch_poll(struct token_watch *watch, uint64_t now_ms)
{
    struct stat file;
    struct errmsg detail;
    char token[SECRET_BYTES_MAX + 1] = "";
    if (now_ms < watch->check_ms)
        return;
    watch->check_ms = now_ms + CHECK_INTERVAL_MS;
    // A pipe can be read only once, and opening it again could block.
    if (stat(watch->path, &file) != 0 || !S_ISREG(file.st_mode) ||
        is_same_file(&file, &watch->file))
        return;
    watch->file = file;
    bool is_usable = setting_values_read_secret(watch->path, token);
    if (is_usable && strcmp(token, watch->token) == 0)
        return;
    if (is_usable && set_token(watch, token, &detail) == ERR_OK)
        log_line(LOG_INFO, "loaded the changed root token");
    else
        log_line(LOG_WARNING,
                 "cannot load the changed root token, so the previous one remains in effect");
}
