// Strings, hash fields and paged strings with short TTLs, which a size limit also evicts.
// Everything expires, so the run's final check for empty stores is the oracle.
#include "sim/workloads/workload.h"

enum { EXPIRY_KEYS = 12, EXPIRY_FIELDS = 9, SHORT_MS = 300, LONG_MS = 8000 };

static void expiry_act(struct workload *workload)
{
    struct redis_client *client = workload_open_pipeline(workload, NULL)->client;
    unsigned key = workload_draw(workload, EXPIRY_KEYS);
    unsigned other = workload_draw(workload, EXPIRY_KEYS);
    unsigned field = workload_draw(workload, EXPIRY_FIELDS);
    unsigned ttl_ms =
        1 + workload_draw(workload, workload_draw(workload, 2) == 0 ? SHORT_MS : LONG_MS);
    switch (workload_draw(workload, 8)) {
    case 0:
        redis_client_add(client, "set et%u v px %u", key, ttl_ms);
        break;
    case 1:
        redis_client_add(client, "pexpire et%u %u", key, ttl_ms);
        break;
    case 2:
        redis_client_add(client, "rename eh%u eh%u", key, other);
        break;
    case 3:
        redis_client_add(client, "copy eh%u eh%u replace", key, other);
        break;
    case 4:
        redis_client_add(client, "hpexpire eh%u %u fields 2 a%u b%u;hgetall eh%u", key, ttl_ms,
                         field, field, key);
        break;
    case 5:
        redis_client_add(client, "multi;setrange el%u 9000 x;pexpire el%u %u;exec", key, key,
                         ttl_ms);
        break;
    default:
        redis_client_add(client, "hsetex eh%u px %u fields 4 a%u 1 b%u 1 c%u 1 d%u 1", key, ttl_ms,
                         field, field, field, field);
    }
    redis_client_send(client);
}

const struct workload_kind expiry_workload = {.choice = CHOICE_EXPIRY, .act = expiry_act};
