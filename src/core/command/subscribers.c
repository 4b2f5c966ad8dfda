#include "core/command/subscribers.h"

#include "base/check.h"
#include "base/glob.h"
#include "base/hash.h"

#include <stdlib.h>

static bool has_name(const struct table_node *node, const void *name)
{
    const struct subscribers_entry *entry = (const void *)node;
    return slice_equal(entry->topic.name, *(const struct slice *)name);
}

static struct subscribers_entry *find(const struct table *table, struct slice name)
{
    return (void *)table_find(table, hash64(name, 0), has_name, &name);
}

void subscribers_set(struct subscribers *subscribers, node_id node, const struct topic_count *topic)
{
    struct table *table = &subscribers->tables[node][topic->kind];
    struct subscribers_entry *entry = find(table, topic->name);
    if (entry != NULL)
        table_remove(table, &entry->node);
    free(entry);
    if (topic->count == 0)
        return;
    entry = memory_new(sizeof *entry + topic->name.length);
    uint8_t *at = entry->bytes;
    entry->topic = (struct topic_count){topic->kind, slice_copy_to(&at, topic->name), topic->count};
    table_add(table, &entry->node, hash64(topic->name, 0));
}

void subscribers_clear(struct subscribers *subscribers, node_id node)
{
    for (unsigned kind = 0; kind < TOPIC_KINDS; kind++) {
        struct table *table = &subscribers->tables[node][kind];
        for (struct table_node *at = table_first(table), *next; at != NULL; at = next) {
            next = table_next(table, at);
            table_remove(table, at);
            free(at);
        }
        table_release(table);
        table_init(table);
    }
}

static int64_t count_patterns(const struct table *table, struct slice channel)
{
    int64_t count = 0;
    for (const struct table_node *at = table_first(table); at != NULL; at = table_next(table, at)) {
        const struct subscribers_entry *entry = (const void *)at;
        count += glob_matches(entry->topic.name, channel) ? entry->topic.count : 0;
    }
    return count;
}

static int64_t count_named(const struct table *table, struct slice channel)
{
    const struct subscribers_entry *entry = find(table, channel);
    return entry != NULL ? entry->topic.count : 0;
}

int64_t subscribers_count(const struct subscribers *subscribers, enum topic_kind kind,
                          struct slice channel)
{
    int64_t count = 0;
    for (unsigned node = 0; node <= NODES_MAX; node++) {
        const struct table *table = &subscribers->tables[node][kind];
        if (table->count > 0)
            count += kind == TOPIC_PATTERN ? count_patterns(table, channel)
                                           : count_named(table, channel);
    }
    return count;
}

static int compare_topic_names(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

struct slice *subscribers_names(const struct subscribers *subscribers, enum topic_kind kind,
                                size_t *count)
{
    size_t total = 0;
    for (unsigned node = 0; node <= NODES_MAX; node++)
        total += subscribers->tables[node][kind].count;
    struct slice *names = memory_zeroed(total + 1, sizeof *names);
    struct slice *next = names;
    for (unsigned node = 0; node <= NODES_MAX; node++) {
        const struct table *table = &subscribers->tables[node][kind];
        for (const struct table_node *at = table_first(table); at != NULL;
             at = table_next(table, at))
            *next++ = ((const struct subscribers_entry *)(const void *)at)->topic.name;
    }
    qsort(names, total, sizeof *names, compare_topic_names);
    *count = 0;
    for (size_t i = 0; i < total; i++)
        if (*count == 0 || !slice_equal(names[i], names[*count - 1]))
            names[(*count)++] = names[i];
    return names;
}
