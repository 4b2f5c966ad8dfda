// The cluster's keyspaces, how each is placed or spread, and the calls that change that.
//
// Promise: what a server leaves out is zero or empty, what it adds is ignored.
#ifndef BRUSIO_CLI_CLIENT_KEYSPACE_LIST_H
#define BRUSIO_CLI_CLIENT_KEYSPACE_LIST_H

#include "cli/client/client.h"
#include "model/keyspace.h"

enum {
    KEYSPACE_LIST_MAX = 1024,
    KEYSPACE_NAME_BYTES = 256,
    KEYSPACE_WORD_BYTES = 16,
    COPIES_TEXT_BYTES = 128,
};

// How many copies each key of a strong keyspace is to have, and how many the key with the fewest
// has now; 0 when the server does not tell.
struct copies {
    uint64_t wanted;
    uint64_t held;
    uint64_t cross_slot_calls; // after a change: recent commands of a kind that now fails
    uint64_t moves_left;       // after a change: slot copies that are not in sync yet
};

struct keyspace_entry {
    char name[KEYSPACE_NAME_BYTES];
    uint64_t id;
    struct database_number database;
    uint64_t primary; // 0 if there is none, or if the slots have different ones
    uint64_t shards;
    char mode[KEYSPACE_WORD_BYTES]; // "strong", "optimistic"
    char strategy[KEYSPACE_WORD_BYTES];
    uint64_t replication_factor; // 0 when it does not apply
    uint64_t min_in_sync;
    bool has_auto_minimum;
    struct copies copies;
    bool is_scattered;
    bool has_size;
    uint64_t size_bytes;
    uint64_t size_limit_bytes;
    char eviction[KEYSPACE_WORD_BYTES];
    // Of an optimistic one:
    bool is_family;
    bool is_signed;
    bool is_first_wins;
    bool is_paused;
    uint64_t retention_ms;
};

struct keyspace_list {
    size_t count;
    struct keyspace_entry *entries; // owned
};

void keyspace_list_init(struct keyspace_list *list);
void keyspace_list_release(struct keyspace_list *list);

// Replaces what `list` held.
WARN_UNUSED enum err keyspace_list_fetch(struct keyspace_list *list, struct client *client,
                                         struct errmsg *detail);

// Returns the database number of `keyspace`, an element of the JSON array `all`. Servers and
// backups below LEVEL_0_8 do not state it, so it then follows from the IDs and names.
struct database_number keyspace_database_of(const json_t *keyspace, const json_t *all);

// Returns NULL if the database has no keyspace.
const struct keyspace_entry *keyspace_list_find_database(const struct keyspace_list *list,
                                                         uint32_t number);

// Creates the keyspace "db<number>" with the settings that a node would choose if a Redis client
// wrote to that database. `list` has the cluster's keyspaces.
WARN_UNUSED enum err keyspace_create_database(struct client *client,
                                              const struct keyspace_list *list, uint32_t number,
                                              struct errmsg *detail);

// NULL when there is none.
const struct keyspace_entry *keyspace_list_find(const struct keyspace_list *list, const char *name);

// "each key has 3 copies", or what is so far; "" when the server does not tell.
void copies_text(const struct copies *copies, char text[COPIES_TEXT_BYTES]);

// The same as a line of its own, and as members of a JSON object.
void copies_print(const struct copies *copies);
void copies_add_json(const struct copies *copies, json_t *object);

// How the default keyspace is placed. `replication_factor` 0: left to the server. `copies`, here
// and below, is filled in when that was done; it may be NULL.
WARN_UNUSED enum err strategy_set(struct client *client, const char *strategy,
                                  uint64_t replication_factor, struct copies *copies,
                                  struct errmsg *detail);

// What to create or change: NULL and 0 are left to the server, or as they are.
struct keyspace_settings {
    uint64_t database;
    const char *strategy;
    uint64_t replication_factor;
    uint64_t min_in_sync;
    const char *primaries;
    json_t *options; // borrowed: further fields of the request, for which 0 and "" are values
    const char *mode;
    bool is_family;
    bool is_signed;
    bool is_first_wins;
    bool is_paused;
    uint64_t rumor_k;
    uint64_t rumor_ms;
    uint64_t anti_entropy_ms;
    uint64_t audit_ms;
    uint64_t retention_ms;
    uint64_t outcome_retention_ms;
    uint64_t stability_ms;
};

WARN_UNUSED enum err keyspace_create(struct client *client, const char *name,
                                     const struct keyspace_settings *settings,
                                     struct copies *copies, struct errmsg *detail);
WARN_UNUSED enum err keyspace_change(struct client *client, const char *name,
                                     const struct keyspace_settings *settings,
                                     struct copies *copies, struct errmsg *detail);
// Fetches the commands of the last day that need the keyspace to have one primary. The caller owns
// `*report`, the response of /v1/cluster/cross-slot.
WARN_UNUSED enum err keyspace_cross_slot(struct client *client, const char *name, json_t **report,
                                         struct errmsg *detail);
// Predicts a regrouping. The caller owns `*plan`, the response of /v1/cluster/plan.
WARN_UNUSED enum err keyspace_plan_regroup(struct client *client, const char *name, json_t **plan,
                                           struct errmsg *detail);
WARN_UNUSED enum err keyspace_regroup(struct client *client, const char *name,
                                      struct copies *copies, struct errmsg *detail);
// With all that is in it.
WARN_UNUSED enum err keyspace_delete(struct client *client, const char *name,
                                     struct errmsg *detail);

// The channels of a family, as the node that answers knows them; NULL of another keyspace.
WARN_UNUSED enum err keyspace_channels(struct client *client, const char *name, json_t **channels,
                                       struct errmsg *detail);

// Makes `node` the keyspace's primary, or the next suitable node if it is 0. The caller owns
// `answer`.
WARN_UNUSED enum err keyspace_hand_over(struct client *client, const char *name, uint64_t node,
                                        json_t **answer, struct errmsg *detail);

// Lets the primary of a paused or stalled first-wins keyspace decide writes again.
WARN_UNUSED enum err keyspace_resume(struct client *client, const char *name,
                                     struct errmsg *detail);
// Fetches what the devices' lists of lost decisions would change if `digest` is NULL, and otherwise
// applies them. The caller owns `answer`, which may be NULL.
WARN_UNUSED enum err keyspace_lost_decisions(struct client *client, const char *name,
                                             const char *digest, json_t **answer,
                                             struct errmsg *detail);
// Rejects the writes that the devices list as their own.
WARN_UNUSED enum err keyspace_discard_lost(struct client *client, const char *name,
                                           struct errmsg *detail);
// Lists the values that are in doubt after damage, or sends `resolution` unless it is NULL.
WARN_UNUSED enum err keyspace_doubts(struct client *client, const char *name, json_t *resolution,
                                     json_t **answer, struct errmsg *detail);

#endif
