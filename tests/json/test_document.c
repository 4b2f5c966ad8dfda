// The parser must agree with Jansson on every text, also in its error messages.

#include "base/buf.h"
#include "base/random.h"
#include "json/document.h"
#include "testing.h"

#include <stdlib.h>

static const char *const samples[] = {
    "{\"key\":\"a long value with \\\"quotes\\\" and \\\\ and \xc3\xa9\",\"ttl\":60}",
    " [ 1 , -20 , 0 , true , false , null , [ ] , { } , \"\" ]\n",
    "{\"a\":{\"b\":[{\"c\":\"\\u0000\\u00e9\\ud83d\\ude00\\n\\/\"}]},\"b\":1}",
    "{\"a\":1,\"a\":2,\"\\u0062\":3,\"\":4}",
    "{\"a\\u0000\":1}",
    "[01]",
    "[1.5,1e3,-0,9223372036854775807,-9223372036854775808]",
    "[9223372036854775808]",
    "[\"\\ud83d\",\"\\ude00\",\"\\x\"]",
    "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[1]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]]",
    "\"text\"",
    "{}{}"};

static void expect_like_jansson(struct slice text)
{
    for (int rejects = 0; rejects < 2; rejects++) {
        json_error_t expected_error;
        json_error_t error;
        json_t *expected =
            json_loadb((const char *)text.bytes, text.length,
                       JSON_ALLOW_NUL | (rejects ? JSON_REJECT_DUPLICATES : 0), &expected_error);
        json_t *parsed = document_parse(
            text, rejects ? DOCUMENT_REJECTS_DUPLICATES : DOCUMENT_KEEPS_LAST_DUPLICATE, &error);
        if (expected == NULL ? parsed != NULL : !json_equal(parsed, expected))
            fail_msg("%.*s", (int)text.length, (const char *)text.bytes);
        if (expected == NULL)
            assert_string_equal(error.text, expected_error.text);
        json_decref(expected);
        json_decref(parsed);
    }
}

TEST(test_document__agrees_with_jansson_on_every_prefix)
{
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++)
        for (size_t length = 0; length <= strlen(samples[i]); length++)
            expect_like_jansson(slice_of(samples[i], length));
}

TEST(test_document__agrees_with_jansson_on_damaged_texts)
{
    static const char bytes[] = "\"\\{}[],: \t\n\x1f\x7f\x80\xc3-+.0019eutdn";
    struct rng rng;
    struct buf text;
    rng_init(&rng, 1);
    buf_init(&text, 1024);
    for (int round = 0; round < 20000; round++) {
        buf_clear(&text);
        buf_append_slice(&text,
                         slice_of_text(samples[rng_below(&rng, sizeof samples / sizeof *samples)]));
        for (uint64_t changes = 1 + rng_below(&rng, 2); changes > 0; changes--)
            text.bytes[rng_below(&rng, text.length)] =
                (uint8_t)bytes[rng_below(&rng, sizeof bytes)];
        expect_like_jansson(buf_slice(&text));
    }
    buf_release(&text);
}

TEST(test_document__is_written_as_jansson_writes_it)
{
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        json_t *value = json_loads(samples[i], JSON_ALLOW_NUL | JSON_DECODE_ANY, NULL);
        struct buf text;
        if (value == NULL)
            continue;
        char *expected = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
        buf_init(&text, 1024);
        document_append(&text, value);
        buf_append_u8(&text, '\0');
        assert_string_equal((const char *)text.bytes, expected);
        buf_release(&text);
        free(expected);
        json_decref(value);
    }
}
