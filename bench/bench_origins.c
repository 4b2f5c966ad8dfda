// Measures the stability record of a channel as its number of origins (writer IDs) grows. Every
// process that writes to a channel adds one origin, and origins are never removed (rule R18).
#include "base/check.h"
#include "core/gossip/stability.h"

#include <stdio.h>
#include <time.h>

enum { NOTES_PER_ORIGIN = 20, ORIGINS_STEP = 1000 };

static double cpu_ms(void)
{
    return (double)clock() * 1000 / CLOCKS_PER_SEC;
}

static bool is_reported(unsigned origins)
{
    return origins == 1000 || origins == 10000 || origins == 100000;
}

int main(void)
{
    const struct signing_secret secret = {{1}};
    struct stability_record record = {.space = 1, .number = {1, 1}, .node = 1};
    unsigned origins = 0;
    for (;;) {
        // Origins are spread over all 64 bits, as random ones are.
        for (unsigned i = 0; i < ORIGINS_STEP; i++) {
            uint64_t origin = ++origins * (UINT64_MAX / KNOWLEDGE_ORIGINS_MAX);
            struct interval notes = {1, NOTES_PER_ORIGIN};
            CHECK(knowledge_add_interval(&record.stable, origin, notes) == ERR_OK);
            CHECK(knowledge_add_interval(&record.horizon, origin, notes) == ERR_OK);
        }
        if (!is_reported(origins) && origins % (10 * ORIGINS_STEP) != 0)
            continue;
        double began_ms = cpu_ms();
        if (stability_sign(&record, &secret) != ERR_OK)
            break;
        double sign_ms = cpu_ms() - began_ms;
        struct buf bytes;
        buf_init(&bytes, STABILITY_BYTES_MAX);
        stability_encode(&bytes, &record);
        if (is_reported(origins))
            printf("{\"origins\": %u, \"record_bytes\": %zu, \"sign_ms\": %.1f}\n", origins,
                   bytes.length, sign_ms);
        buf_release(&bytes);
    }
    printf("{\"first_refused_origins\": %u}\n", origins);
    stability_release(&record);
    return 0;
}
