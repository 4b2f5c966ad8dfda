// Imports any bytes as a file of annotations. Every imported note must be a valid annotation, and a
// second import of the same file must produce the same ids and content.
#include "app/annotations/annotation_content.h"
#include "app/annotations/files/adoption.h"
#include "base/check.h"

static const uint8_t author[ANNOTATION_AUTHOR_BYTES] = {7};

static void import_twice(const struct found_format *format, const struct found_file *file)
{
    static struct annotation before;
    static struct annotation after;
    struct adoption first;
    struct adoption second;
    struct errmsg problem;
    adoption_init(&first, author, slice_of_text("films"), 1);
    adoption_init(&second, author, slice_of_text("films"), 5000);
    if (adoption_take(&first, format, file, &problem) == ERR_OK) {
        for (size_t i = 0; i < first.count; i++) {
            adoption_get(&first, i, &before);
            CHECK(annotation_check(&before, &problem) == ERR_OK);
            CHECK(adoption_add_stored(&second, &before, &problem) == ERR_OK);
        }
        CHECK(adoption_take(&second, format, file, &problem) == ERR_OK);
        CHECK(second.count == first.count);
        for (size_t i = 0; i < first.count; i++) {
            adoption_get(&first, i, &before);
            adoption_get(&second, i, &after);
            CHECK(annotation_id_equal(&before.id, &after.id));
            CHECK(annotation_content_hash(&before) == annotation_content_hash(&after));
            CHECK(before.modified_ms == after.modified_ms);
        }
    }
    adoption_release(&first);
    adoption_release(&second);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    struct found_file file;
    struct errmsg problem;
    if (found_file_open(&file, slice_of(bytes, length), "input", &problem) == ERR_OK &&
        found_format_of(&file) != NULL)
        import_twice(found_format_of(&file), &file);
    found_file_close(&file);
    return 0;
}
