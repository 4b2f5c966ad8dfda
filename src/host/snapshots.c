#include "host/snapshots.h"

#include "base/hash.h"

static void end(struct kept_snapshot *kept)
{
    snapshot_free(kept->snapshot);
    *kept = (struct kept_snapshot){0};
}

static void end_idle(struct snapshots *snapshots, uint64_t now_us)
{
    for (size_t i = 0; i < SNAPSHOTS_MAX; i++) {
        struct kept_snapshot *kept = &snapshots->items[i];
        if (kept->snapshot != NULL && now_us >= kept->asked_us + SNAPSHOT_IDLE_MS * UINT64_C(1000))
            end(kept);
    }
}

enum err snapshots_add(struct snapshots *snapshots, struct snapshot *snapshot, uint64_t salt,
                       uint64_t now_us, uint64_t *id)
{
    end_idle(snapshots, now_us);
    for (size_t i = 0; i < SNAPSHOTS_MAX; i++) {
        struct kept_snapshot *kept = &snapshots->items[i];
        if (kept->snapshot != NULL)
            continue;
        snapshots->begun++;
        *id = hash64(slice_of(&snapshots->begun, sizeof snapshots->begun), salt);
        *kept = (struct kept_snapshot){.snapshot = snapshot, .id = *id, .asked_us = now_us};
        return ERR_OK;
    }
    snapshot_free(snapshot);
    return ERR_BUSY;
}

static struct kept_snapshot *find(struct snapshots *snapshots, uint64_t id)
{
    for (size_t i = 0; i < SNAPSHOTS_MAX; i++)
        if (snapshots->items[i].snapshot != NULL && snapshots->items[i].id == id)
            return &snapshots->items[i];
    return NULL;
}

struct snapshot *snapshots_find(struct snapshots *snapshots, uint64_t id, uint64_t now_us)
{
    end_idle(snapshots, now_us);
    struct kept_snapshot *kept = find(snapshots, id);
    if (kept == NULL)
        return NULL;
    kept->asked_us = now_us;
    return kept->snapshot;
}

void snapshots_end(struct snapshots *snapshots, uint64_t id)
{
    struct kept_snapshot *kept = find(snapshots, id);
    if (kept != NULL)
        end(kept);
}

void snapshots_end_all(struct snapshots *snapshots)
{
    for (size_t i = 0; i < SNAPSHOTS_MAX; i++)
        end(&snapshots->items[i]);
}

size_t snapshots_bytes(const struct snapshots *snapshots)
{
    size_t bytes = 0;
    for (size_t i = 0; i < SNAPSHOTS_MAX; i++)
        if (snapshots->items[i].snapshot != NULL)
            bytes += snapshot_bytes(snapshots->items[i].snapshot);
    return bytes;
}

void snapshots_keep(struct snapshots *snapshots, const struct store *store, struct slice name,
                    bool is_removal)
{
    for (size_t i = 0; i < SNAPSHOTS_MAX; i++)
        if (snapshots->items[i].snapshot != NULL)
            snapshot_keep(snapshots->items[i].snapshot, store, name, is_removal);
}

void snapshots_reclaim(struct snapshots *snapshots, const struct store *store, uint64_t now_us)
{
    end_idle(snapshots, now_us);
    if (now_us < snapshots->next_disk_check_us)
        return;
    snapshots->next_disk_check_us = now_us + SNAPSHOT_DISK_CHECK_MS * UINT64_C(1000);
    for (size_t i = 0; i < SNAPSHOTS_MAX; i++)
        if (snapshots->items[i].snapshot != NULL)
            snapshot_check_disk(snapshots->items[i].snapshot, store);
}

void snapshots_on_damage(struct snapshots *snapshots, uint64_t damage_count)
{
    for (size_t i = 0; i < SNAPSHOTS_MAX && damage_count != snapshots->damage_count; i++)
        if (snapshots->items[i].snapshot != NULL)
            snapshot_fail(snapshots->items[i].snapshot, ERR_CORRUPT);
    snapshots->damage_count = damage_count;
}
