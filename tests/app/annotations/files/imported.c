#include "imported.h"

#include "testing.h"

#include <stdlib.h>

const uint8_t imported_author[ANNOTATION_AUTHOR_BYTES] = {7};

void imported_init(struct import_plan *plan)
{
    setenv("TZ", "UTC", 1);
    import_plan_init(plan, imported_author, slice_of_text("films"), IMPORTED_NOW_MS);
}

enum err imported_try(struct import_plan *plan, struct slice file, struct errmsg *problem)
{
    struct source_file opened;
    enum err e = source_file_open(&opened, file, NULL, "input", problem);
    if (e == ERR_OK && note_format_of(&opened) == NULL)
        e = errmsg_set(problem, ERR_INVALID, "unknown format");
    if (e == ERR_OK)
        e = import_plan_take(plan, note_format_of(&opened), &opened, problem);
    source_file_close(&opened);
    return e;
}

void imported_from(struct import_plan *plan, const char *file, const struct import_plan *stored)
{
    struct errmsg problem = {""};
    imported_init(plan);
    for (size_t i = 0; stored != NULL && i < stored->count; i++)
        assert_int_equal(import_plan_add_stored(plan, imported_at(stored, i), &problem), ERR_OK);
    if (imported_try(plan, slice_of_text(file), &problem) != ERR_OK)
        fail_msg("%s: %s", file, problem.text);
}

const struct annotation *imported_at(const struct import_plan *plan, size_t index)
{
    static struct annotation annotation;
    import_plan_get(plan, index, &annotation);
    return &annotation;
}

void imported_expect_texts(const struct import_plan *plan, const char *expected)
{
    struct buf texts;
    buf_init(&texts, 1 << 20);
    for (size_t i = 0; i < plan->count; i++) {
        buf_append_slice(&texts, imported_at(plan, i)->text);
        buf_append_u8(&texts, '|');
    }
    buf_append_u8(&texts, 0);
    assert_string_equal(texts.bytes, expected);
    buf_release(&texts);
}

void imported_expect_json(const json_t *json, const char *expected)
{
    char *text = json_dumps(json, JSON_COMPACT);
    assert_string_equal(text, expected);
    free(text);
}
