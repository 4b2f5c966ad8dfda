#include "front/http/server/personal_quota.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/gossip/replica.h"
#include "core/guest/guest_quota.h"
#include "core/space/space_usage.h"
#include "people/person.h"

#include <inttypes.h>

enum {
    COUNTS_PER_QUOTA = 16,
    // A person at the limit causes at most one count in this time, which notices their deletes.
    RECOUNT_US = 10 * 1000 * 1000,
};

struct quota_owner {
    uint64_t space;
    uint8_t person[PERSON_ID_BYTES];
};

struct quota_account {
    struct table_node link; // must be first
    struct quota_owner owner;
    struct space_usage counted; // zero until the first count
    struct space_usage added;   // through this node since then
    uint64_t recount_us;        // set while the person is at the limit
};

static bool has_quota_owner(const struct table_node *node, const void *owner)
{
    const struct quota_account *account = (const struct quota_account *)node;
    return memcmp(&account->owner, owner, sizeof account->owner) == 0;
}

static struct quota_account *open_account(struct table *accounts, const struct quota_owner *owner)
{
    uint64_t hash = hash64(slice_of(owner, sizeof *owner), 0);
    struct quota_account *account =
        (struct quota_account *)table_find(accounts, hash, has_quota_owner, owner);
    if (account == NULL) {
        account = memory_zeroed(1, sizeof *account);
        account->owner = *owner;
        table_add(accounts, &account->link, hash);
    }
    return account;
}

static bool exceeds_share(struct space_usage usage, uint64_t shares)
{
    const struct guest_limits limits = guest_limits_default();
    return usage.versions > limits.operations / shares ||
           usage.value_bytes + usage.versions * GUEST_HEADER_BYTES > limits.bytes / shares;
}

static bool has_room_for(const struct quota_account *account, struct slice value)
{
    const struct space_usage total = {
        .versions = account->counted.versions + account->added.versions + 1,
        .value_bytes = account->counted.value_bytes + account->added.value_bytes + value.length};
    return !exceeds_share(total, 1);
}

// If the store cannot be read, the estimate stays in force.
static void recount(struct quota_account *account, struct space *space)
{
    struct space_usage usage;
    struct slice author = slice_of(account->owner.person, PERSON_ID_BYTES);
    if (space_usage_of_prefix(space, author, &usage) != ERR_OK)
        return;
    account->counted = usage;
    account->added = (struct space_usage){0};
}

bool personal_quota_charge(const struct exchange *exchange, const struct request *request)
{
    if (request->kind != REQUEST_PUT)
        return true;
    struct front *front = exchange->front;
    struct replica *replica =
        replica_find_named(host_gossip(front->host), request->keyspace, request->channel);
    if (replica == NULL) // this write creates it
        return true;
    struct quota_owner owner = {.space = replica->space.id};
    memcpy(owner.person, exchange->access.person, PERSON_ID_BYTES);
    struct quota_account *account = open_account(&front->quota_accounts, &owner);
    uint64_t now_us = front_now_us(front);
    bool is_due = has_room_for(account, request->value)
                      ? exceeds_share(account->added, COUNTS_PER_QUOTA)
                      : now_us >= account->recount_us;
    if (is_due)
        recount(account, &replica->space);
    if (!has_room_for(account, request->value)) {
        if (is_due)
            account->recount_us = now_us + RECOUNT_US;
        return false;
    }
    account->added.versions++;
    account->added.value_bytes += request->value.length;
    return true;
}

void personal_quota_fail(struct exchange *exchange)
{
    const struct guest_limits limits = guest_limits_default();
    exchange_fail(exchange, 507, "insufficient_storage",
                  "your notes in this channel have reached the limit of %" PRIu64
                  " notes or %" PRIu64 " MiB per person: delete some of them",
                  limits.operations, limits.bytes >> 20);
}
