// The node's settings that correspond to those of redis.conf.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_RESP_SETTINGS_H
#define BRUSIO_FRONT_RESP_CONNECTION_RESP_SETTINGS_H

#include "front/entry/disabled_commands.h"
#include "front/resp/connection/save_points.h"
#include "model/keyspace_options.h"
#include "settings/setting_limits.h"

// The keyspace options that a node's settings have given to the built-in databases.
struct applied_defaults {
    struct keyspace_options options; // those that were never given have the built-in defaults
    unsigned given;                  // the bits of enum keyspace_option
    bool follows_redelivery;         // they were applied after the cluster made that its default
};

// A zeroed value turns every feature off. The strings are borrowed until the server is closed.
struct resp_settings {
    const char *password; // NULL or empty, or a password with the rights of the root token
    bool needs_no_password;
    bool is_protected;       // `needs_no_password` applies only to clients on this machine
    bool is_private;         // or also to those with a private address
    bool has_open_shutdown;  // such clients may send SHUTDOWN
    const char *socket_path; // of a Unix domain socket for standalone clients, or NULL
    unsigned socket_mode;    // its permissions, or 0 for those that the umask leaves
    int64_t idle_timeout_s;  // 0 for none; CONFIG SET can change it
    enum outage_mode outage; // whether a lasting outage closes connections, or causes errors
    uint32_t databases;      // SELECT accepts only lower numbers; 0 for no limit
    struct disabled_commands disabled;
    const char *keyspace_events;  // NULL, or as for CONFIG SET notify-keyspace-events
    int64_t slowlog_threshold_us; // -1 disables the slow log
    int64_t slowlog_length;
    const char *snapshot_file;       // an absolute path (admin/saves.h), or NULL
    struct save_points save_points;  // CONFIG SET can change them
    struct keyspace_options limits;  // for each built-in database
    unsigned given_limits;           // the bits of the options in `limits` that apply
    struct applied_defaults applied; // by the node's earlier runs
    bool is_new_node;                // it has started with an empty data directory
};

#endif
