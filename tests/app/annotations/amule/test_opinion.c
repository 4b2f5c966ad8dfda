#include "app/annotations/amule/opinion.h"
#include "testing.h"

#define TENTH "0123456789"
#define FAMILY "\xf0\x9f\x91\xa8\xe2\x80\x8d\xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x91\xa7"

// Takes both.
static void expect_json(json_t *found, json_t *expected)
{
    if (!json_equal(found, expected))
        fail_msg("%s", json_dumps(found, 0));
    json_decref(found);
    json_decref(expected);
}

static json_t *opinion(const char *comment, int rating)
{
    return json_pack("{ss,si}", "comment", comment, "rating", rating);
}

static json_t *note(const char *text)
{
    return json_pack("{ss,sn,s[s]}", "text", text, "rating", "tags", "video");
}

TEST(test_opinion__of_a_note_is_its_first_line_cut_between_characters)
{
    static const char *const texts[][2] = {
        {"", ""},
        {"good\tcopy \nand more", "good copy"},
        {TENTH TENTH TENTH TENTH TENTH "x", TENTH TENTH TENTH TENTH TENTH},
        {TENTH TENTH TENTH TENTH "012345678e\xcc\x81x", TENTH TENTH TENTH TENTH "012345678"},
        {TENTH TENTH TENTH TENTH "01" FAMILY "x", TENTH TENTH TENTH TENTH "01" FAMILY},
        {TENTH TENTH TENTH TENTH "012" FAMILY "x", TENTH TENTH TENTH TENTH "012"},
    };
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        json_t *said = note(texts[i][0]);
        expect_json(opinion_of_note(said), opinion(texts[i][1], 0));
        json_decref(said);
    }
}

TEST(test_opinion__of_a_note_has_no_1_but_as_a_warning)
{
    static const int ratings[][2] = {{0, 2}, {1, 2}, {2, 2}, {3, 3}, {5, 5}};
    for (size_t i = 0; i < sizeof ratings / sizeof *ratings; i++) {
        json_t *said = json_pack("{si}", "rating", ratings[i][0]);
        expect_json(opinion_of_note(said), opinion("", ratings[i][1]));
        json_decref(said);
    }
    json_t *warning = json_pack("{si,s[s,s]}", "rating", 5, "tags", "video", "fake");
    assert_true(opinion_is_warning(warning));
    expect_json(opinion_of_note(warning), opinion("", 1));
    json_decref(warning);
    expect_json(opinion_of_note(NULL), opinion("", 0));
}

TEST(test_opinion__tells_who_changed_it)
{
    // aMule and the note, then and now; "" is nothing.
    static const struct {
        const char *texts[4];
        enum opinion_change expected;
    } cases[] = {
        {{"", "", "a", ""}, OPINION_OF_MULE},
        {{"", "", "", "a"}, OPINION_OF_NOTE},
        {{"", "", "a", "a"}, OPINION_SAME},
        {{"", "", "a", "b"}, OPINION_OF_BOTH},
        {{"a", "a", "b", "a"}, OPINION_OF_MULE},
        {{"a", "a", "a", "b"}, OPINION_OF_NOTE},
        {{"a", "a", "b", "c"}, OPINION_OF_BOTH},
        {{"a", "a", "", "a"}, OPINION_OF_MULE},
        {{"a", "a", "", "b"}, OPINION_OF_NOTE}, // taken away there, changed here
        {{"a", "a", "b", ""}, OPINION_OF_MULE},
        {{"", "a", "", "a"}, OPINION_SAME}, // left different once
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_t *sides[4];
        for (size_t j = 0; j < 4; j++)
            sides[j] = cases[i].texts[j][0] != '\0' ? opinion(cases[i].texts[j], 0) : NULL;
        assert_int_equal(opinion_compare("comment", sides[2], sides[0], sides[3], sides[1]),
                         cases[i].expected);
        for (size_t j = 0; j < 4; j++)
            json_decref(sides[j]);
    }
}

static void expect_text(const char *before, const char *comment, const char *expected)
{
    json_t *own = note(before);
    json_t *mule = opinion(comment, 0);
    json_t *body = expected != NULL ? json_pack("{ss}", "text", expected) : json_object();
    expect_json(opinion_body(own, mule, true, false), body);
    json_decref(mule);
    json_decref(own);
}

TEST(test_opinion__changes_no_more_of_a_note_than_amule_had)
{
    static const char longer[] = TENTH TENTH TENTH TENTH TENTH "and more";
    expect_text("good", "better", "better");
    expect_text("good\nand more", "better", "better\nand more");
    expect_text(longer, "short", "short\n" TENTH TENTH TENTH TENTH TENTH "and more");
    expect_text("good\nand more", "", NULL);
    expect_text(longer, "", NULL);
}

TEST(test_opinion__sees_when_nothing_is_left)
{
    json_t *own = json_pack("{ss,si,s[]}", "text", "good", "rating", 3, "tags");
    json_t *nothing = opinion("", 0);
    json_t *comment = opinion_body(own, nothing, true, false);
    json_t *both = opinion_body(own, nothing, true, true);
    assert_false(opinion_empties(own, comment));
    assert_true(opinion_empties(own, both));
    json_decref(both);
    json_decref(comment);
    json_decref(nothing);
    json_decref(own);
}

TEST(test_opinion__writes_a_warning_as_a_tag)
{
    json_t *own = json_pack("{ss,si,s[s]}", "text", "good", "rating", 3, "tags", "video");
    json_t *mule = opinion("good", 1);
    expect_json(opinion_body(own, mule, false, true),
                json_pack("{sn,s[s,s]}", "rating", "tags", "video", "fake"));
    expect_json(opinion_body(NULL, mule, true, true),
                json_pack("{ss,s[s]}", "text", "good", "tags", "fake"));
    json_decref(mule);
    json_decref(own);
}

static json_t *titled(const char *text)
{
    return json_pack("{ss,sb}", "text", text, "has_title", true);
}

TEST(test_opinion__leaves_the_title_to_the_note)
{
    // The note's text, aMule's comment, the edited comment and the resulting text.
    static const char *const rows[][4] = {
        {"Title\n\nold\nmore", "old", "new", "Title\n\nnew\nmore"},
        {"Title", "", "new", "Title\n\nnew"},
        {"Title\n\nold", "old", "", "Title"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        json_t *before = titled(rows[i][0]);
        json_t *edited = opinion(rows[i][2], 0);
        expect_json(opinion_of_note(before), opinion(rows[i][1], 0));
        expect_json(opinion_body(before, edited, true, false), titled(rows[i][3]));
        json_decref(edited);
        json_decref(before);
    }
}
