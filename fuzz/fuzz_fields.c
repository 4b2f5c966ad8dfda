// Any body of a request is fields or an error with a sentence; what the fields give is what the
// JSON library finds in the same bytes, if these are UTF-8 without a mark (fuzz_encoding has the
// others).
#include "base/check.h"
#include "front/http/server/fields.h"
#include "json/members.h"

#include <jansson.h>

static const char *const names[] = {"key", "value", "min_in_sync"};

static void check_fields(const json_t *fields, const json_t *object)
{
    struct errmsg problem;
    struct slice text;
    int64_t number;
    size_t known = 0;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const json_t *value = json_object_get(object, names[i]);
        known += value != NULL;
        CHECK(members_have(fields, names[i]) == (value != NULL));
        enum err error = members_text(fields, names[i], &text, &problem);
        CHECK((error == ERR_OK) == (json_string_length(value) > 0));
        if (error == ERR_OK)
            CHECK(slice_equal(text, slice_of(json_string_value(value), json_string_length(value))));
        error = members_integer(fields, names[i], -1, 1000, &number, &problem);
        if (error == ERR_OK)
            CHECK((double)number == json_number_value(value) && number >= -1 && number <= 1000);
    }
    enum err only = members_only(fields, names, sizeof names / sizeof names[0], &problem);
    CHECK((only == ERR_OK) == (known == json_object_size(object)));
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    json_t *fields = NULL;
    struct errmsg problem = {""};
    if (fields_parse(slice_of(bytes, length), &fields, &problem) != ERR_OK) {
        CHECK(problem.text[0] != '\0');
        return 0;
    }
    json_t *object =
        json_loadb((const char *)bytes, length, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, NULL);
    if (object != NULL)
        check_fields(fields, object);
    json_decref(object);
    json_decref(fields);
    return 0;
}
