// COMMAND DOCS, which redis-cli uses for its help and hints.
#include "front/resp/handlers.h"

#include <stdlib.h>

struct doc {
    const char *name; // the table is sorted by name
    const char *group;
    const char *summary;
    const char *arguments;
};

static const struct doc docs[] = {
    {"append", "string", "Append to a value and return the new length", "key value"},
    {"asking", "cluster", "Accepted for compatibility; has no effect", ""},
    {"auth", "connection", "Authenticate with a token", "[default] token"},
    {"client", "connection", "Inspect connections, or name the current connection",
     "ID|INFO|LIST|GETNAME|SETNAME name|SETINFO LIB-NAME|LIB-VER text"},
    {"cluster", "cluster", "Inspect the cluster topology",
     "INFO|MYID|NODES|SHARDS|SLOTS|KEYSLOT key"},
    {"command", "server", "List the supported commands", "[COUNT|DOCS|INFO|LIST]"},
    {"config", "server", "Read settings, or configure keyspace notifications",
     "GET pattern|SET notify-keyspace-events letters"},
    {"dbsize", "server", "Count the keys", ""},
    {"decr", "string", "Decrement an integer by 1", "key"},
    {"decrby", "string", "Decrement an integer by an amount", "key amount"},
    {"del", "generic", "Delete keys", "key [key ...]"},
    {"delex", "generic", "Delete a key if its value equals, or differs from, the given one",
     "key [IFEQ|IFNE value]"},
    {"delifeq", "generic", "Delete a key if it has the given value", "key value"},
    {"discard", "transactions", "Discard the transaction", ""},
    {"dump", "generic", "Serialize a value for RESTORE", "key"},
    {"echo", "connection", "Return the given text", "text"},
    {"exec", "transactions", "Execute the transaction", ""},
    {"exists", "generic", "Count how many of the keys exist", "key [key ...]"},
    {"expire", "generic", "Set a key's TTL in seconds", "key seconds [NX|XX|GT|LT]"},
    {"expireat", "generic", "Set a key's expiry as a Unix time in seconds",
     "key time [NX|XX|GT|LT]"},
    {"expiretime", "generic", "Return a key's expiry as a Unix time in seconds", "key"},
    {"flushall", "server", "Delete all keys of all databases", ""},
    {"flushdb", "server", "Delete all keys of the selected database", ""},
    {"get", "string", "Return a value", "key"},
    {"getdel", "string", "Return a value and delete the key", "key"},
    {"getex", "string", "Return a value and change its expiry",
     "key [EX|PX|EXAT|PXAT time|PERSIST]"},
    {"getrange", "string", "Return a substring of a value", "key first last"},
    {"getset", "string", "Set a value and return the previous one", "key value"},
    {"hello", "connection", "Select the protocol version",
     "[2|3 [AUTH default token] [SETNAME name]]"},
    {"incr", "string", "Increment an integer by 1", "key"},
    {"incrby", "string", "Increment an integer by an amount", "key amount"},
    {"incrbyfloat", "string", "Increment a number by a floating-point amount", "key amount"},
    {"info", "server", "Return this node's status and statistics", "[section ...]"},
    {"keys", "generic", "List the keys that match a pattern", "pattern"},
    {"latency", "server", "Accepted for compatibility; no latency events are recorded",
     "LATEST|HISTORY event|RESET"},
    {"lcs", "string", "Return the longest common subsequence of two values",
     "key key [LEN] [IDX] [MINMATCHLEN length] [WITHMATCHLEN]"},
    {"memory", "server", "Return the size of a key and its value in bytes", "USAGE key"},
    {"mget", "string", "Return the values of several keys", "key [key ...]"},
    {"multi", "transactions", "Begin a transaction", ""},
    {"object", "generic", "Return the encoding that Redis would use for a value",
     "ENCODING|REFCOUNT|IDLETIME key"},
    {"persist", "generic", "Remove a key's TTL", "key"},
    {"pexpire", "generic", "Set a key's TTL in milliseconds", "key milliseconds [NX|XX|GT|LT]"},
    {"pexpireat", "generic", "Set a key's expiry as a Unix time in milliseconds",
     "key time [NX|XX|GT|LT]"},
    {"pexpiretime", "generic", "Return a key's expiry as a Unix time in milliseconds", "key"},
    {"ping", "connection", "Return PONG or the given text", "[text]"},
    {"psetex", "string", "Set a value with a TTL in milliseconds", "key milliseconds value"},
    {"psubscribe", "pubsub", "Subscribe to channels that match patterns", "pattern [pattern ...]"},
    {"pttl", "generic", "Return a key's TTL in milliseconds", "key"},
    {"publish", "pubsub", "Send a message to a channel's subscribers on all nodes", "channel text"},
    {"pubsub", "pubsub", "Inspect the subscriptions on this node",
     "CHANNELS [pattern]|NUMSUB [channel ...]|NUMPAT"},
    {"punsubscribe", "pubsub", "Unsubscribe from patterns", "[pattern ...]"},
    {"quit", "connection", "Close the connection", ""},
    {"randomkey", "generic", "Return a random key", ""},
    {"readonly", "cluster", "Allow reads from this node's replicas without redirection", ""},
    {"readwrite", "cluster", "Redirect reads to each key's primary again", ""},
    {"reset", "connection", "Reset the connection's state", ""},
    {"restore", "generic", "Create a key from the output of DUMP",
     "key milliseconds bytes [REPLACE] [ABSTTL]"},
    {"scan", "generic", "Iterate over the keys",
     "cursor [MATCH pattern] [COUNT count] [TYPE type]"},
    {"select", "connection", "Select a keyspace by its number in INFO keyspace", "number"},
    {"set", "string", "Set a value",
     "key value [NX|XX|IFEQ value|IFNE value] [GET] [EX|PX|EXAT|PXAT time|KEEPTTL]"},
    {"setex", "string", "Set a value with a TTL in seconds", "key seconds value"},
    {"setnx", "string", "Set a value if the key does not exist", "key value"},
    {"setrange", "string", "Overwrite part of a value", "key offset value"},
    {"strlen", "string", "Return the length of a value", "key"},
    {"subscribe", "pubsub", "Subscribe to channels", "channel [channel ...]"},
    {"substr", "string", "Return a substring of a value", "key first last"},
    {"time", "server", "Return this node's time", ""},
    {"touch", "generic", "Count how many of the keys exist", "key [key ...]"},
    {"ttl", "generic", "Return a key's TTL in seconds", "key"},
    {"type", "generic", "Return the type of a value", "key"},
    {"unlink", "generic", "Delete keys", "key [key ...]"},
    {"unsubscribe", "pubsub", "Unsubscribe from channels", "[channel ...]"},
    {"wait", "generic", "Return the number of other replicas that store every acknowledged write",
     "count timeout"},
};

static int compare(const void *name, const void *doc)
{
    return strcmp(name, ((const struct doc *)doc)->name);
}

// Writes one entry of COMMAND DOCS. The whole usage string is reported as the name of a single
// argument.
static void write_doc(struct writer *out, const char *name)
{
    static const struct doc none = {NULL, "generic", "See docs/redis.md", ""};
    const struct doc *doc = bsearch(name, docs, sizeof docs / sizeof *docs, sizeof *docs, compare);
    if (doc == NULL)
        doc = &none;
    bool has_arguments = doc->arguments[0] != '\0';
    writer_text(out, name);
    writer_map(out, 3 + (size_t)has_arguments);
    writer_text(out, "summary");
    writer_text(out, doc->summary);
    writer_text(out, "since");
    writer_text(out, "1.0.0");
    writer_text(out, "group");
    writer_text(out, doc->group);
    if (!has_arguments)
        return;
    writer_text(out, "arguments");
    writer_array(out, 1);
    writer_map(out, 2);
    writer_text(out, "name");
    writer_text(out, doc->arguments);
    writer_text(out, "type");
    writer_text(out, "string");
}

static bool is_asked(const struct client *client, const char *name)
{
    size_t count = client_argument_count(client);
    for (size_t i = 2; i < count; i++)
        if (client_argument_is(client, i, name))
            return true;
    return count == 2;
}

void handle_command_docs(struct client *client)
{
    size_t count = 0;
    for (size_t i = 0; i < command_count; i++)
        count += is_asked(client, commands[i].name);
    writer_map(&client->out, count);
    for (size_t i = 0; i < command_count; i++)
        if (is_asked(client, commands[i].name))
            write_doc(&client->out, commands[i].name);
}
