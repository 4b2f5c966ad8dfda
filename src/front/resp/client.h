// One Redis client: its connection, what it has chosen, and the command that it waits for.
//
// The handler of a command either writes the answer at once, or asks the host, whose replies come
// to the function that it named, during the call or later. Once all of them are there the command
// is done, unless client_then named a step that follows.
//
// Invariants
//  1. Commands are carried out one after the other, in the order in which they came, and each is
//     answered once: so a pipeline keeps its order.
//  2. While a command is under way `in` stays as it is, for the arguments lie there.
//  3. It lives while its socket is open or the host owes it a reply. What the host says to one that
//     has gone is dropped.
//  4. It stands in the line of turns when it can go on.
//  5. What it is told beside answers comes between these, never amid one.
//  6. No write of which a byte is stale is asked of the host (rule 37).
#ifndef BRUSIO_FRONT_RESP_CLIENT_H
#define BRUSIO_FRONT_RESP_CLIENT_H

#include "front/entry/access.h"
#include "front/resp/command_reader.h"
#include "front/resp/resp.h"
#include "front/resp/topics.h"
#include "front/resp/writer.h"

// Replies that the host owes a client at once.
#define CLIENT_ASKED_MAX 32u
#define CLIENT_NAME_BYTES_MAX 64

struct client;
typedef void client_respond(struct client *client, unsigned place, const struct reply *reply);
typedef void client_step(struct client *client);

// What the host is asked for a client; its place among these tells the replies apart.
struct question {
    struct client *client;
};

struct client {
    struct resp *resp; // borrowed
    struct list link;  // among all that are connected
    struct list turn;  // among those that can go on
    int socket;        // -1 once it has gone
    void *pipe;        // of resp->pipes, by which the socket is read and written; NULL: as it is
    uint64_t id;
    uint64_t since_us;
    uint64_t active_us;           // when its last command began
    const struct command *recent; // that one, for most clients repeat it; NULL: there was none
    char name[CLIENT_NAME_BYTES_MAX + 1];
    char library[CLIENT_NAME_BYTES_MAX + 1];
    char library_version[CLIENT_NAME_BYTES_MAX + 1];

    bool has_token; // it has shown one
    struct access access;
    // came by the port for Redis Cluster: it asks each key's node itself (routes.h),
    bool finds_nodes;
    bool reads_replicas;             // or any that has the key, if it only reads it
    uint32_t database;               // that it has selected
    bool ends;                       // once what is written has been sent
    struct transaction *transaction; // owned; NULL: none has begun
    unsigned singles;                // so many commands that come next are not to join others
    struct buf watched;              // guards of the keys that it watches (model/group.h)
    unsigned failed_watches;         // WATCH commands that have not succeeded; EXEC then aborts

    struct buf in;
    size_t taken; // bytes of `in` whose commands are done
    size_t stale; // so many bytes behind these had come before a pause of this process ended
    struct command_reader reader;
    struct writer out;
    size_t sent;     // bytes of `out`
    struct buf news; // to be told once the command is done
    size_t held;     // its part of resp->held_bytes
    bool readable;   // its socket may have bytes,
    bool writable;   // or room
    bool hung_up;    // the system says that its end comes,
    bool has_ended;  // and it has: nothing more will be read,
    bool is_broken;  // or go
    bool is_running; // it goes on already

    struct list subscriptions;
    unsigned subscription_counts[TOPIC_KINDS];
    size_t subscribed_bytes; // that these take

    bool under_way; // a command is
    unsigned asked;
    client_respond *respond;
    client_step *step;
    void *work; // the command's own, ended with it by end_work; or NULL
    void (*end_work)(void *work);
    struct question questions[CLIENT_ASKED_MAX];
};

// Takes the socket. Lives by itself until client_end, and then until the host owes it nothing.
struct client *client_new(struct resp *resp, enum door_kind kind, int socket);
void client_end(struct client *client);

// A pause of this process has ended: whatever has come by now is stale.
void client_outdate(struct client *client);

// Does what can be done now, for a bounded time; then it may have ended.
void client_run(struct client *client);

// Tells it something that answers no command. Who has not read enough of that is cut off.
void client_tell(struct client *client, struct slice bytes);
// Ends it in its next turn.
void client_cut(struct client *client);

// An argument of the command that is under way; 0 is its name.
static inline struct slice client_argument(const struct client *client, size_t i)
{
    return argument(&client->reader.arguments, i);
}

static inline size_t client_argument_count(const struct client *client)
{
    return client->reader.arguments.count;
}

// RESP2 has no way to tell an answer from what comes by itself.
static inline bool client_only_hears(const struct client *client)
{
    return client->out.version == RESP2 && !list_empty(&client->subscriptions);
}

// Whether an argument is this word, which is in lower case, written in any.
bool client_argument_is(const struct client *client, size_t i, const char *word);

// Asks the host; the slices of `request` are free to go when this returns. May be called again
// before the reply came, with another `place` below CLIENT_ASKED_MAX.
void client_ask(struct client *client, unsigned place, const struct request *request,
                client_respond *respond);

// Ends what the command under way has kept.
void client_end_work(struct client *client);

// Goes on with `step` in a later turn, once all replies are there.
void client_then(struct client *client, client_step *step);

// Fills in the keyspace that the client uses; false when it has answered that there is none yet, or
// that it does not take such a request.
bool client_keyspace(struct client *client, struct request *request);

// Whether several keys can be changed in one step there; false when it has answered that they
// cannot.
bool client_may_group(struct client *client);

// Fills in keyspace and key; false when it has answered why not.
bool client_key(struct client *client, size_t i, struct request *request);

// Reads the key that the command's first argument names.
void client_read(struct client *client, client_respond *respond);

// Borrows a value from an argument; false when it has answered that it is too large.
bool client_value(struct client *client, size_t i, struct slice *value);

// Answers with what the host says is wrong, in the words on which clients act.
void client_fail(struct client *client, enum err error);

#endif
