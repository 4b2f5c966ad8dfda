// Imports any bytes as a file of annotations. Every imported note must be a valid annotation, and a
// second import of the same file must produce the same ids and content.
#include "app/annotations/annotation_content.h"
#include "app/annotations/files/import_plan.h"
#include "base/check.h"

static const uint8_t author[ANNOTATION_AUTHOR_BYTES] = {7};

static void import_twice(const struct note_format *format, const struct source_file *file)
{
    static struct annotation before;
    static struct annotation after;
    struct import_plan first;
    struct import_plan second;
    struct errmsg problem;
    import_plan_init(&first, author, slice_of_text("films"), 1);
    import_plan_init(&second, author, slice_of_text("films"), 5000);
    if (import_plan_take(&first, format, file, &problem) == ERR_OK) {
        for (size_t i = 0; i < first.count; i++) {
            import_plan_get(&first, i, &before);
            CHECK(annotation_check(&before, &problem) == ERR_OK);
            CHECK(import_plan_add_stored(&second, &before, &problem) == ERR_OK);
        }
        CHECK(import_plan_take(&second, format, file, &problem) == ERR_OK);
        CHECK(second.count == first.count);
        for (size_t i = 0; i < first.count; i++) {
            import_plan_get(&first, i, &before);
            import_plan_get(&second, i, &after);
            CHECK(annotation_id_equal(&before.id, &after.id));
            CHECK(annotation_content_hash(&before) == annotation_content_hash(&after));
            CHECK(before.modified_ms == after.modified_ms);
        }
    }
    import_plan_release(&first);
    import_plan_release(&second);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct source_file file;
    struct errmsg problem;
    if (source_file_open(&file, slice_of(bytes, length), NULL, "input", &problem) == ERR_OK &&
        note_format_of(&file) != NULL)
        import_twice(note_format_of(&file), &file);
    source_file_close(&file);
    return 0;
}
