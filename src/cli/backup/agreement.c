#include "cli/backup/agreement.h"

#include "cli/util/interrupt.h"
#include "cli/session/node_clients.h"
#include "cli/client/space.h"

enum { DIGEST_BYTES = 33, AGAIN_MS = 100, LOOKS_PER_EXCHANGE = 10, AWAIT_MS = 20000 };

struct look {
    char digest[DIGEST_BYTES]; // of what the nodes before have; "" if there was none
    bool all_answer;
    bool all_equal;
};

static void look_at(struct client *client, const char *keyspace, struct look *look)
{
    struct errmsg ignored;
    json_t *answer = NULL;
    enum err error = space_stability(client, keyspace, &answer, &ignored);
    if (error == ERR_OK) {
        const json_t *versions = json_object_get(answer, "versions");
        const char *digest = json_string_value(json_object_get(versions, "digest"));
        digest = digest != NULL ? digest : "not told by its release";
        look->all_equal &= look->digest[0] == '\0' || strcmp(look->digest, digest) == 0;
        snprintf(look->digest, sizeof look->digest, "%s", digest);
    } else if (error != ERR_NOT_FOUND) {
        look->all_answer = false; // the others keep no copy
    }
    json_decref(answer);
}

static struct look look_at_all(struct node_clients *nodes, const char *keyspace)
{
    struct look look = {.digest = "", .all_answer = nodes->all, .all_equal = true};
    for (size_t i = 0; i < nodes->count; i++)
        look_at(&nodes->clients[i], keyspace, &look);
    return look;
}

// Lets each node exchange what it knows now, and not at its next turn. False where the token may
// only read.
static bool hasten(struct node_clients *nodes, const char *keyspace)
{
    struct errmsg ignored;
    bool may = true;
    for (size_t i = 0; i < nodes->count && may; i++)
        may = space_exchange(&nodes->clients[i], keyspace, NULL, &ignored) != ERR_DENIED;
    return may;
}

bool agreement_await(struct session *session, const char *keyspace)
{
    struct node_clients *nodes;
    struct errmsg ignored;
    struct look look;
    bool hastens = true;
    if (node_clients_open(session, &nodes, &ignored) != ERR_OK)
        return false;
    uint64_t end_ms = interrupt_now_ms() + AWAIT_MS;
    for (unsigned looks = 0;; looks++) {
        look = look_at_all(nodes, keyspace);
        if (!look.all_answer || look.all_equal || interrupt_seen() || interrupt_now_ms() >= end_ms)
            break;
        if (hastens && looks % LOOKS_PER_EXCHANGE == 0)
            hastens = hasten(nodes, keyspace);
        interrupt_sleep(AGAIN_MS);
    }
    node_clients_close(nodes);
    return look.all_answer && look.all_equal;
}
