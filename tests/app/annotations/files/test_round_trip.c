// Random annotations come back from every format that Brusio writes, as far as it can hold them.

#include "app/annotations/annotation_content.h"
#include "app/annotations/annotation_jsonld.h"
#include "base/random.h"
#include "imported.h"
#include "json/members.h"
#include "testing.h"

enum { SEEDS = 60, NOTES = 8, PIECES_MAX = 6, TAGS_MAX = 3 };

// What a format can hold. The generator leaves out everything else.
struct abilities {
    bool is_exact;    // ids, reply parents, any whitespace, commas in tags, milliseconds
    bool has_details; // web links, tags, times, every rating, several lines
};

struct sample {
    struct annotation annotation;
    struct buf link;
    struct buf text;
    struct buf tags[TAGS_MAX];
};

static void append_random(struct buf *out, struct rng *rng, bool with_comma)
{
    static const char *const pieces[] = {",",
                                         "a",
                                         "=1+1",
                                         "-",
                                         "'",
                                         "\"",
                                         ";",
                                         "|",
                                         "[",
                                         "]",
                                         "<b>",
                                         "<DT>",
                                         "&amp;",
                                         "&",
                                         "a<b",
                                         "<!--",
                                         "@",
                                         "x y",
                                         "no_tag",
                                         "\\",
                                         "\xc3\xa4",
                                         "\xe2\x98\x85",
                                         "\xf0\x9f\x98\x80",
                                         "private"};
    size_t first = with_comma ? 0 : 1;
    for (uint64_t count = 1 + rng_below(rng, PIECES_MAX); count > 0; count--)
        buf_append_slice(
            out,
            slice_of_text(pieces[first + rng_below(rng, sizeof pieces / sizeof *pieces - first)]));
}

static void make_text(struct buf *text, struct rng *rng, struct abilities can)
{
    static const char *const spaces[] = {"", " ", "\n", "\t", "\xc2\xa0", "\n\n "};
    if (can.is_exact)
        buf_append_slice(text, slice_of_text(spaces[rng_below(rng, 6)]));
    append_random(text, rng, true);
    if (can.has_details && rng_one_in(rng, 2)) {
        buf_append_slice(text, slice_of_text("\n\nbody "));
        append_random(text, rng, true);
    }
    if (can.is_exact)
        buf_append_slice(text, slice_of_text(spaces[rng_below(rng, 6)]));
}

static void make_sample(struct sample *sample, uint8_t number, struct rng *rng,
                        struct abilities can)
{
    struct annotation *annotation = &sample->annotation;
    struct link_fault fault;
    *annotation = (struct annotation){.id.number = {number}, .channel = slice_of_text("films")};
    memcpy(annotation->id.author, imported_author, sizeof annotation->id.author);
    buf_init(&sample->link, LINK_BYTES_MAX);
    buf_init(&sample->text, ANNOTATION_TEXT_BYTES_MAX);
    if (can.has_details)
        buf_append_format(&sample->link, "https://a.example/%u,x;y?a=1&copy=2&reg_x=3#z", number);
    else
        buf_append_format(&sample->link, "ed2k://|file|a%%20b|%u|%032u|/", number, number);
    assert_int_equal(annotation_set_link(annotation, buf_slice(&sample->link), &fault), ERR_OK);
    make_text(&sample->text, rng, can);
    annotation->text = buf_slice(&sample->text);
    for (unsigned i = 0; i < TAGS_MAX; i++) {
        buf_init(&sample->tags[i], ANNOTATION_TAG_BYTES_MAX);
        append_random(&sample->tags[i], rng, can.is_exact);
        if (i > 0)
            buf_append_format(&sample->tags[i], "%u", i);
        annotation->tags[i] = buf_slice(&sample->tags[i]);
    }
    annotation->tag_count = can.has_details ? (unsigned)rng_below(rng, TAGS_MAX + 1) : 0;
    annotation->has_rating = rng_one_in(rng, 2);
    if (annotation->has_rating)
        annotation->rating = (uint8_t)(can.has_details ? rng_below(rng, 6) : 2 + rng_below(rng, 4));
    annotation->created_ms = 1700000000000 + rng_below(rng, 1000000) * (can.is_exact ? 1 : 1000);
    annotation->modified_ms = annotation->created_ms + 1000 * rng_below(rng, 3);
    if (can.is_exact && number > 1 && rng_one_in(rng, 2)) {
        annotation->replies_to = annotation->id;
        annotation->replies_to.number[0] = 1;
    }
}

static void write_file(struct export_output *output, const struct note_format *format,
                       const struct sample samples[NOTES])
{
    json_t *items = json_array();
    if (format->write_head != NULL)
        format->write_head(output);
    for (size_t i = 0; i < NOTES; i++)
        if (format->write_note != NULL)
            format->write_note(output, &samples[i].annotation);
        else
            members_append(items, annotation_to_jsonld(&samples[i].annotation, false));
    if (format->write_tail != NULL)
        format->write_tail(output);
    if (format->write_note == NULL)
        members_write(&output->bytes, json_incref(items));
    json_decref(items);
}

static bool is_same(const struct annotation *a, const struct annotation *b, struct abilities can)
{
    return annotation_content_hash(a) == annotation_content_hash(b) &&
           (!can.is_exact || annotation_id_equal(&a->id, &b->id)) &&
           (!can.has_details ||
            (a->created_ms == b->created_ms && a->modified_ms == b->modified_ms));
}

static void round_trip(const struct note_format *format, struct abilities can, uint64_t seed)
{
    static struct sample samples[NOTES];
    struct rng rng;
    struct export_output output;
    struct import_plan plan;
    struct errmsg problem = {""};
    rng_init(&rng, seed);
    for (size_t i = 0; i < NOTES; i++)
        make_sample(&samples[i], (uint8_t)(i + 1), &rng, can);
    export_output_init(&output, slice_of_text("films"));
    write_file(&output, format, samples);
    assert_int_equal(output.incomplete, 0);
    imported_init(&plan);
    assert_int_equal(imported_try(&plan, buf_slice(&output.bytes), &problem), ERR_OK);
    assert_int_equal(plan.count, NOTES);
    imported_expect_json(plan.report.warnings, "[]");
    imported_expect_json(plan.report.unused_fields, "{}");
    for (size_t i = 0; i < NOTES; i++) {
        if (!is_same(&samples[i].annotation, imported_at(&plan, i), can))
            fail_msg("seed %llu: %s came back as %s", (unsigned long long)seed,
                     json_dumps(annotation_to_jsonld(&samples[i].annotation, false), 0),
                     json_dumps(annotation_to_jsonld(imported_at(&plan, i), false), 0));
        buf_release(&samples[i].link);
        buf_release(&samples[i].text);
        for (size_t j = 0; j < TAGS_MAX; j++)
            buf_release(&samples[i].tags[j]);
    }
    import_plan_release(&plan);
    export_output_release(&output);
}

static void round_trips(const struct note_format *format, struct abilities can)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        round_trip(format, can, seed);
}

TEST(test_round_trip__csv)
{
    round_trips(&format_table, (struct abilities){.is_exact = true, .has_details = true});
}

TEST(test_round_trip__tsv)
{
    round_trips(&format_tab_table, (struct abilities){.is_exact = true, .has_details = true});
}

TEST(test_round_trip__web_annotations)
{
    round_trips(&format_web_annotations, (struct abilities){.is_exact = true, .has_details = true});
}

TEST(test_round_trip__bookmarks)
{
    round_trips(&format_bookmarks, (struct abilities){.has_details = true});
}

TEST(test_round_trip__emule_collection)
{
    round_trips(&format_collection, (struct abilities){.has_details = false});
}
