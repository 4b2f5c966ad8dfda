#include "cli/commands/usage_report.h"

#include "base/check.h"
#include "cli/util/output.h"
#include "json/byte_keys.h"

#include <stdlib.h>

static const char *const sum_fields[] = {"keys", "bytes", "keys_without_ttl", "bytes_without_ttl"};

uint64_t usage_number(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static void add_to_sum(json_t *sum, const json_t *part)
{
    for (size_t i = 0; i < sizeof sum_fields / sizeof *sum_fields; i++) {
        uint64_t number = usage_number(sum, sum_fields[i]) + usage_number(part, sum_fields[i]);
        json_object_set_new(sum, sum_fields[i], json_integer((json_int_t)number));
    }
}

static json_t *new_sum(void)
{
    json_t *sum = json_object();
    add_to_sum(sum, NULL);
    return sum;
}

void usage_report_init(struct usage_report *report)
{
    *report = (struct usage_report){.total = new_sum(),
                                    .other = new_sum(),
                                    .prefixes = json_object(),
                                    .types = json_object(),
                                    .largest = json_array()};
}

void usage_report_release(struct usage_report *report)
{
    json_decref(report->total);
    json_decref(report->other);
    json_decref(report->prefixes);
    json_decref(report->types);
    json_decref(report->largest);
}

// Adds a group to the sum for its field `name`. Returns false if `sums` has no room for a new sum.
static bool add_by_field(json_t *sums, const char *name, const json_t *group)
{
    struct buf label;
    buf_init(&label, SIZE_MAX);
    (void)output_read_bytes(&label, group, name);
    json_t *sum = byte_keys_get(sums, buf_slice(&label));
    if (sum == NULL && json_object_size(sums) < USAGE_PREFIXES_MAX) {
        sum = json_object();
        output_json_bytes(sum, name, buf_slice(&label));
        byte_keys_put(sums, buf_slice(&label), sum);
    }
    if (sum != NULL)
        add_to_sum(sum, group);
    buf_release(&label);
    return sum != NULL;
}

static void add_large_key(json_t *largest, json_t *key)
{
    size_t at = json_array_size(largest);
    while (at > 0 &&
           usage_number(json_array_get(largest, at - 1), "bytes") < usage_number(key, "bytes"))
        at--;
    json_array_insert(largest, at, key);
    if (json_array_size(largest) > USAGE_LARGEST_KEYS)
        json_array_remove(largest, USAGE_LARGEST_KEYS);
}

void usage_report_add(struct usage_report *report, const json_t *page)
{
    const json_t *groups = json_object_get(page, "groups");
    const json_t *largest = json_object_get(page, "largest");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        const json_t *group = json_array_get(groups, i);
        add_to_sum(report->total, group);
        (void)add_by_field(report->types, "type", group);
        if (!add_by_field(report->prefixes, "prefix", group))
            add_to_sum(report->other, group);
    }
    for (size_t i = 0; i < json_array_size(largest); i++)
        add_large_key(report->largest, json_array_get(largest, i));
    report->slots = usage_number(page, "slots");
    report->slots_done = usage_number(page, "slots_done");
}

struct ranked_sum {
    uint64_t bytes;
    json_t *sum;
};

static int compare_ranked_sums(const void *left, const void *right)
{
    const struct ranked_sum *a = left;
    const struct ranked_sum *b = right;
    return (a->bytes < b->bytes) - (a->bytes > b->bytes);
}

// Returns an array of the `count_max` largest sums, and adds the remaining ones to `rest`.
static json_t *rank_sums(json_t *sums, size_t count_max, json_t *rest)
{
    struct ranked_sum *ranked = memory_zeroed(json_object_size(sums) + 1, sizeof *ranked);
    size_t count = 0;
    for (void *at = json_object_iter(sums); at != NULL; at = json_object_iter_next(sums, at)) {
        json_t *sum = json_object_iter_value(at);
        ranked[count++] = (struct ranked_sum){.bytes = usage_number(sum, "bytes"), .sum = sum};
    }
    qsort(ranked, count, sizeof *ranked, compare_ranked_sums);
    json_t *array = json_array();
    for (size_t i = 0; i < count; i++) {
        if (i < count_max)
            json_array_append(array, ranked[i].sum);
        else
            add_to_sum(rest, ranked[i].sum);
    }
    free(ranked);
    return array;
}

json_t *usage_report_json(const struct usage_report *report, size_t prefixes_max)
{
    json_t *other = json_deep_copy(report->other);
    json_t *prefixes = rank_sums(report->prefixes, prefixes_max, other);
    return json_pack("{ss,sI,sI,sO,so,so,so,sO}", "status", "success", "slots",
                     (json_int_t)report->slots, "slots_done", (json_int_t)report->slots_done,
                     "total", report->total, "prefixes", prefixes, "other_prefixes", other, "types",
                     rank_sums(report->types, SIZE_MAX, NULL), "largest", report->largest);
}
