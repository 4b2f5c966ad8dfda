#include "app/annotations/tag_counts.h"

#include "app/annotations/annotation_search.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/sorted_list.h"
#include "json/members.h"

#include <stdlib.h>

enum { TAGS_LISTED_MAX = 200 };

struct counted_tag {
    struct table_node node;
    uint64_t annotations;
    char name[ANNOTATION_TAG_BYTES_MAX + 1];
    char key[];
};

static struct counted_tag *counted_tag_of(const struct table_node *node)
{
    return LIST_ITEM(node, struct counted_tag, node);
}

static bool has_tag_key(const struct table_node *node, const void *key)
{
    return strcmp(counted_tag_of(node)->key, key) == 0;
}

void tag_counts_init(struct tag_counts *counts)
{
    table_init(&counts->tags);
}

void tag_counts_release(struct tag_counts *counts)
{
    for (struct table_node *node = table_first(&counts->tags), *next; node != NULL; node = next) {
        next = table_next(&counts->tags, node);
        free(counted_tag_of(node));
    }
    table_release(&counts->tags);
}

void tag_counts_add(struct tag_counts *counts, const char *key, struct slice spelling,
                    uint64_t annotations)
{
    size_t key_bytes = strlen(key) + 1;
    // The address is a seed that authors cannot predict, so they cannot choose colliding tags.
    uint64_t hash = hash64(slice_of(key, key_bytes), (uintptr_t)counts);
    struct table_node *node = table_find(&counts->tags, hash, has_tag_key, key);
    if (node == NULL && counts->tags.count == TAG_COUNTS_MAX)
        return;
    if (node == NULL) {
        struct counted_tag *added = memory_zeroed(1, sizeof *added + key_bytes);
        memcpy(added->key, key, key_bytes);
        node = &added->node;
        table_add(&counts->tags, node, hash);
    }
    struct counted_tag *tag = counted_tag_of(node);
    tag->annotations += annotations;
    CHECK(spelling.length < sizeof tag->name);
    if (slice_compare(spelling, slice_of_text(tag->name)) > 0) {
        memcpy(tag->name, spelling.bytes, spelling.length);
        tag->name[spelling.length] = '\0';
    }
}

void tag_counts_add_annotation(struct tag_counts *counts, const struct annotation *annotation)
{
    struct annotation_tags tags;
    annotation_distinct_tags(annotation, &tags);
    for (unsigned i = 0; i < tags.count; i++)
        tag_counts_add(counts, tags.keys[i].text, tags.spellings[i], 1);
}

static int compare_counted_tags(const void *left, const void *right)
{
    const struct counted_tag *a = left;
    const struct counted_tag *b = right;
    if (a->annotations != b->annotations)
        return a->annotations > b->annotations ? -1 : 1;
    return strcmp(a->name, b->name);
}

json_t *tag_counts_to_json(const struct tag_counts *counts)
{
    struct sorted_list listed = {0};
    json_t *items = json_array();
    for (const struct table_node *node = table_first(&counts->tags); node != NULL;
         node = table_next(&counts->tags, node)) {
        if (listed.count == TAGS_LISTED_MAX) {
            const struct counted_tag *last = sorted_list_last(&listed);
            if (compare_counted_tags(counted_tag_of(node), last) > 0)
                continue;
            sorted_list_remove(&listed, last, compare_counted_tags);
        }
        sorted_list_add(&listed, counted_tag_of(node), compare_counted_tags);
    }
    struct sorted_cursor cursor = sorted_list_start(&listed);
    for (const struct counted_tag *tag; (tag = sorted_cursor_next(&cursor)) != NULL;)
        members_append(items, json_pack("{ss,sI}", "name", tag->name, "annotations",
                                        (json_int_t)tag->annotations));
    sorted_list_release(&listed);
    return items;
}
