#include "imported.h"

#include "testing.h"

#include <stdlib.h>

const uint8_t imported_author[ANNOTATION_AUTHOR_BYTES] = {7};

void imported_init(struct adoption *adoption)
{
    setenv("TZ", "UTC", 1);
    adoption_init(adoption, imported_author, slice_of_text("films"), IMPORTED_NOW_MS);
}

enum err imported_try(struct adoption *adoption, struct slice file, struct errmsg *problem)
{
    struct found_file opened;
    enum err e = found_file_open(&opened, file, "input", problem);
    if (e == ERR_OK && found_format_of(&opened) == NULL)
        e = errmsg_set(problem, ERR_INVALID, "unknown format");
    if (e == ERR_OK)
        e = adoption_take(adoption, found_format_of(&opened), &opened, problem);
    found_file_close(&opened);
    return e;
}

void imported_from(struct adoption *adoption, const char *file, const struct adoption *stored)
{
    struct errmsg problem = {""};
    imported_init(adoption);
    for (size_t i = 0; stored != NULL && i < stored->count; i++)
        assert_int_equal(adoption_add_stored(adoption, imported_at(stored, i), &problem), ERR_OK);
    if (imported_try(adoption, slice_of_text(file), &problem) != ERR_OK)
        fail_msg("%s: %s", file, problem.text);
}

const struct annotation *imported_at(const struct adoption *adoption, size_t index)
{
    static struct annotation annotation;
    adoption_get(adoption, index, &annotation);
    return &annotation;
}

void imported_expect_texts(const struct adoption *adoption, const char *expected)
{
    struct buf texts;
    buf_init(&texts, 1 << 20);
    for (size_t i = 0; i < adoption->count; i++) {
        buf_append_slice(&texts, imported_at(adoption, i)->text);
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
