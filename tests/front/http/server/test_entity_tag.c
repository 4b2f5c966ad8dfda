#include <stdio.h>

#include "front/http/server/entity_tag.h"
#include "testing.h"

static const struct slice none;

TEST(test_entity_tag__takes_conditions)
{
    struct stamp stamp = stamp_make(5, 77, 2);
    struct stamp expected;
    enum condition condition;
    char tag[ENTITY_TAG_BYTES];
    entity_tag_format(stamp, 0, tag);
    assert_int_equal(tag[0], '"');
    assert_int_equal(tag[strlen(tag) - 1], '"');
    assert_int_equal(entity_tag_condition(none, none, &condition, &expected), ERR_OK);
    assert_int_equal(condition, CONDITION_NONE);
    assert_int_equal(entity_tag_condition(slice_of_text("*"), none, &condition, &expected), ERR_OK);
    assert_int_equal(condition, CONDITION_PRESENT);
    assert_int_equal(entity_tag_condition(none, slice_of_text("*"), &condition, &expected), ERR_OK);
    assert_int_equal(condition, CONDITION_ABSENT);
    assert_int_equal(entity_tag_condition(slice_of_text(tag), none, &condition, &expected), ERR_OK);
    assert_int_equal(condition, CONDITION_STAMP);
    assert_int_equal(stamp_compare(expected, stamp), 0);
}

TEST(test_entity_tag__refuses_other_conditions)
{
    static const char *const texts[] = {
        "", "x", "\"", "\"\"", "\"x\"", "W/\"1-2\"", "\"1-2\", \"1-3\"", "\"0-0\"", "**"};
    struct stamp expected;
    enum condition condition;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        assert_int_equal(entity_tag_condition(slice_of_text(texts[i]), none, &condition, &expected),
                         ERR_INVALID);
    assert_int_equal(entity_tag_condition(none, slice_of_text("\"1-2\""), &condition, &expected),
                     ERR_INVALID);
    assert_int_equal(
        entity_tag_condition(slice_of_text("*"), slice_of_text("*"), &condition, &expected),
        ERR_INVALID);
}

TEST(test_entity_tag__takes_a_list_apart)
{
    const struct stamp stamp = {.counter = 0x1f, .id = 2};
    struct slice list =
        slice_of_text(" ,W/\"1f-2\",\"a,b\" ,1f-2,\"1f-2.c0\", \"1f-2.\",\"0-0\",\"1f-2.g\",");
    static const struct entity_tag expected[] = {
        {.is_weak = true, .is_ours = true, .stamp = {0x1f, 2}},
        {.is_ours = false},
        {.is_ours = true, .stamp = {0x1f, 2}},
        {.is_ours = true, .stamp = {0x1f, 2}, .form = 0xc0},
        {.is_ours = false},
        {.is_ours = false},
        {.is_ours = false}};
    struct entity_tag tag;
    for (size_t i = 0; i < sizeof expected / sizeof expected[0]; i++) {
        assert_true(entity_tag_next(&list, &tag));
        assert_int_equal(tag.is_weak, expected[i].is_weak);
        assert_int_equal(tag.is_ours, expected[i].is_ours);
        assert_int_equal(stamp_compare(tag.stamp, expected[i].stamp), 0);
        assert_true(tag.form == expected[i].form);
    }
    assert_false(entity_tag_next(&list, &tag));
    assert_int_equal(list.length, 0);
    char text[ENTITY_TAG_BYTES];
    entity_tag_format(stamp, UINT64_MAX, text);
    list = slice_of_text(text);
    assert_true(entity_tag_next(&list, &tag));
    assert_true(tag.form == UINT64_MAX && stamp_compare(tag.stamp, stamp) == 0);
    static const char *const malformed[] = {"\"", "\"a", "a\"", "W/", "\"a\"b", "a\"b\""};
    for (size_t i = 0; i < sizeof malformed / sizeof malformed[0]; i++) {
        list = slice_of_text(malformed[i]);
        assert_false(entity_tag_next(&list, &tag));
        assert_true(list.length > 0);
    }
}

TEST(test_entity_tag__parses_operation_ids)
{
    struct operation_id id;
    assert_int_equal(operation_id_parse(slice_of_text("0123456789abcdefFEDCBA9876543210"), &id),
                     ERR_OK);
    assert_true(id.high == UINT64_C(0x0123456789abcdef) && id.low == UINT64_C(0xfedcba9876543210));
    struct operation_id same;
    static const char *const forms[] = {
        "\"0123456789abcdefFEDCBA9876543210\"", "01234567-89ab-cdef-fedc-ba9876543210",
        "\"01234567-89AB-CDEF-FEDC-BA9876543210\"", "urn:uuid:01234567-89ab-cdef-fedc-ba9876543210",
        "{01234567-89ab-cdef-fedc-ba9876543210}"};
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        assert_int_equal(operation_id_parse(slice_of_text(forms[i]), &same), ERR_OK);
        assert_true(operation_id_equal(id, same));
    }
    static const char *const texts[] = {"01234567-89abc-def-fedc-ba9876543210",
                                        "\"",
                                        "\"\"",
                                        "00000000-0000-0000-0000-000000000000",
                                        "",
                                        "0123456789abcdefFEDCBA987654321",
                                        "0123456789abcdefFEDCBA98765432101",
                                        "0123456789abcdefFEDCBA987654321g",
                                        "00000000000000000000000000000000"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        assert_int_equal(operation_id_parse(slice_of_text(texts[i]), &id), ERR_INVALID);
}
