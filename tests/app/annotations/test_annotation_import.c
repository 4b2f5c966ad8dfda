// What becomes of one's own annotations and of those of others.

#include "app/annotations/annotation_import.h"
#include "app/annotations/annotation_jsonld.h"
#include "samples.h"
#include "testing.h"

static const struct signing_key author = {{1}};
static const struct signing_key other = {{2}};

// A document with one annotation of this author.
static json_t *document_of(const struct signing_key *writer)
{
    static const uint8_t number[ANNOTATION_NUMBER_BYTES] = {9};
    static struct annotation annotation;
    json_t *document = annotation_collection_new("urn:x:y");
    sample_whole(&annotation);
    annotation.id = annotation_id_of(writer, number);
    assert_int_equal(annotation_collection_add(document, &annotation), ERR_OK);
    return document;
}

static uint64_t no_space(void *context, struct slice channel)
{
    (void)context;
    (void)channel;
    return 0;
}

static struct annotation_import import_of(const json_t *document, const char *channel, bool as_own)
{
    struct errmsg problem;
    struct annotation_import import = {.author = author,
                                       .channel = slice_of_text(channel),
                                       .as_own = as_own,
                                       .space_of = no_space};
    assert_int_equal(annotation_items_of(document, &import.items, &problem), ERR_OK);
    return import;
}

TEST(test_annotation_import__keeps_the_ids_of_ones_own)
{
    static struct annotation out;
    struct errmsg problem;
    enum annotation_claim claim = ANNOTATION_FOREIGN;
    json_t *document = document_of(&author);
    for (int i = 0; i < 2; i++) {
        struct annotation_import import = import_of(document, i == 0 ? "" : "films.2004", i == 1);
        assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_OK);
        assert_int_equal(claim, ANNOTATION_OURS);
        assert_int_equal(out.id.number[0], 9);
    }
    json_decref(document);
}

TEST(test_annotation_import__leaves_others_out_or_adopts_them)
{
    static struct annotation out;
    static struct annotation again;
    struct errmsg problem;
    enum annotation_claim claim = ANNOTATION_OURS;
    static const uint8_t number[ANNOTATION_NUMBER_BYTES] = {9};
    struct annotation_id original = annotation_id_of(&other, number);
    json_t *document = document_of(&other);
    struct annotation_import import = import_of(document, "", false);
    assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_OK);
    assert_int_equal(claim, ANNOTATION_FOREIGN);
    import.as_own = true;
    assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_OK);
    assert_int_equal(claim, ANNOTATION_OURS);
    struct annotation_id own = annotation_id_of(&author, out.id.number);
    assert_true(annotation_id_equal(&own, &out.id));
    assert_false(annotation_id_equal(&original, &out.id));
    assert_true(out.has_rating && out.tag_count == 2 && out.modified_ms == 1700000000124);
    assert_true(out.via.length > 0);
    // The same each time.
    assert_int_equal(annotation_import_read(&import, 0, &again, &claim, &problem), ERR_OK);
    assert_true(annotation_id_equal(&again.id, &out.id));
    json_decref(document);
}

TEST(test_annotation_import__keeps_the_parents_of_replies)
{
    static struct annotation parent;
    static struct annotation reply;
    static struct annotation out;
    struct errmsg problem;
    enum annotation_claim claim;
    for (int comes_along = 0; comes_along <= 1; comes_along++) {
        json_t *document = annotation_collection_new("urn:x:y");
        sample_whole(&parent);
        sample_whole(&reply);
        parent.id = annotation_id_of(&other, (const uint8_t[ANNOTATION_NUMBER_BYTES]){1});
        reply.id = annotation_id_of(&other, (const uint8_t[ANNOTATION_NUMBER_BYTES]){2});
        reply.replies_to = parent.id;
        assert_int_equal(annotation_collection_add(document, &reply), ERR_OK);
        if (comes_along)
            assert_int_equal(annotation_collection_add(document, &parent), ERR_OK);
        struct annotation_import import = import_of(document, "", true);
        annotation_import_index(&import);
        assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_OK);
        struct annotation_id answered = out.replies_to;
        if (comes_along)
            assert_int_equal(annotation_import_read(&import, 1, &parent, &claim, &problem), ERR_OK);
        assert_true(annotation_id_equal(&answered, &parent.id));
        annotation_import_release(&import);
        json_decref(document);
    }
}

static uint64_t space_five(void *context, struct slice channel)
{
    (void)context;
    (void)channel;
    return 5;
}

// Another's reply, which that author signed in space 5.
static json_t *signed_document(void)
{
    static const struct signing_secret secret = {{7}};
    static struct annotation annotation;
    struct signing_key writer = signing_key_of(&secret);
    struct buf proof;
    json_t *document = annotation_collection_new("urn:x:y");
    sample_whole(&annotation);
    annotation.id = annotation_id_of(&writer, annotation.id.number);
    sample_proof(&annotation, &secret, 5, &proof);
    assert_int_equal(annotation_collection_add(document, &annotation), ERR_OK);
    annotation_collection_prove(document, buf_slice(&proof));
    buf_release(&proof);
    return document;
}

TEST(test_annotation_import__takes_what_others_signed_elsewhere)
{
    static struct annotation out;
    enum annotation_claim claim;
    struct errmsg problem;
    json_t *document = signed_document();
    struct annotation_import import = import_of(document, "", false);
    struct annotation_id own =
        annotation_id_of(&author, (const uint8_t[ANNOTATION_NUMBER_BYTES]){1});
    assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_OK);
    assert_int_equal(claim, ANNOTATION_OURS);
    assert_true(out.proof.length > 0);
    assert_memory_equal(out.id.author, own.author, sizeof own.author);
    assert_memory_equal(out.replies_to.author, own.author, sizeof own.author);
    // Where they were signed their author has them.
    import.space_of = space_five;
    assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_OK);
    assert_int_equal(claim, ANNOTATION_FOREIGN);
    annotation_import_release(&import);
    json_decref(document);
}

TEST(test_annotation_import__takes_nothing_that_a_proof_does_not_fit)
{
    static struct annotation out;
    enum annotation_claim claim;
    struct errmsg problem;
    static const struct {
        const char *field;
        const char *value;
    } changes[] = {{"created", "2001-01-01T00:00:00.000Z"},
                   {"dcterms:source", "jane"},
                   {ANNOTATION_JSONLD_PROOF, "AAAA"},
                   {ANNOTATION_JSONLD_PROOF, "?"}};
    for (size_t i = 0; i < sizeof changes / sizeof *changes; i++) {
        json_t *document = signed_document();
        json_t *item =
            json_array_get(json_object_get(json_object_get(document, "first"), "items"), 0);
        json_object_set_new(item, changes[i].field, json_string(changes[i].value));
        struct annotation_import import = import_of(document, "", false);
        assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_OK);
        assert_int_equal(claim, ANNOTATION_UNPROVEN);
        annotation_import_release(&import);
        json_decref(document);
    }
}

TEST(test_annotation_import__is_for_one_channel_if_told)
{
    static struct annotation out;
    struct errmsg problem = {""};
    enum annotation_claim claim;
    json_t *document = document_of(&author);
    struct annotation_import import = import_of(document, "films", false);
    assert_int_equal(annotation_import_read(&import, 0, &out, &claim, &problem), ERR_INVALID);
    assert_non_null(strstr(problem.text, "item 1 belongs to the channel films.2004"));
    json_decref(document);
}

TEST(test_annotation_import__prefers_what_is_newer)
{
    static struct annotation given;
    static struct annotation stored;
    sample_whole(&given);
    stored = given;
    assert_false(annotation_import_is_news(&given, &stored));
    stored.modified_ms--;
    assert_true(annotation_import_is_news(&given, &stored));
    stored.modified_ms += 2;
    assert_false(annotation_import_is_news(&given, &stored));
}
