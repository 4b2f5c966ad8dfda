// Bundles that a client without the admin role imports into a signed keyspace (rule R14).

#include "bundle_bench.h"

#include "testing.h"

enum { AUTHOR, FORGER, IMPORTER, REPLICAS };

static const struct signing_secret secrets[] = {[AUTHOR] = {{3}}, [FORGER] = {{4}}};
static const struct sha256 seal_key = {{5}};

static struct space_bench *signed_bench(void)
{
    return bench_new(REPLICAS, &(struct space_setting){.is_signed = true});
}

// Returns the key of the writer's note with this number. It is valid until the next call.
static struct slice key_of(unsigned writer, uint8_t note)
{
    static uint8_t key[SPACE_FINGERPRINT_BYTES + 1];
    struct signing_key author = signing_key_of(&secrets[writer]);
    space_fingerprint(&author, key);
    key[SPACE_FINGERPRINT_BYTES] = note;
    return slice_of(key, sizeof key);
}

static struct dot write_note(struct space_bench *bench, unsigned writer, uint8_t note)
{
    struct space_written written;
    struct space_write write = {
        .key = key_of(writer, note), .value = slice_of_text("text"), .author = &secrets[writer]};
    assert_int_equal(bench_write(bench, writer, &write, &written), ERR_OK);
    return written.dot;
}

static bool stop_reading(void *context, const struct space_version *version)
{
    (void)context;
    (void)version;
    return false;
}

static bool importer_shows(struct space_bench *bench, unsigned writer, uint8_t note)
{
    return space_read(bench_space(bench, IMPORTER), key_of(writer, note), SPACE_LATEST,
                      stop_reading, NULL) == ERR_OK;
}

static enum bundle_verdict import_untrusted(struct space_bench *bench, struct buf bytes)
{
    struct bundle_import import;
    struct effects *effects = bench_effects(bench, IMPORTER);
    enum bundle_verdict verdict = BUNDLE_VERDICT_COUNT;
    bundle_import_init(&import, bench_space(bench, IMPORTER));
    import.is_untrusted = true;
    import.checker.seal_key = &seal_key;
    assert_int_equal(bundle_import_check(&import, buf_slice(&bytes)), ERR_OK);
    assert_int_equal(bundle_import_checked(&import), ERR_OK);
    assert_int_equal(bundle_import_apply(&import, effects, buf_slice(&bytes), NULL, NULL), ERR_OK);
    assert_int_equal(bundle_import_close(&import, effects, &verdict), ERR_OK);
    bundle_import_release(&import);
    buf_release(&bytes);
    bench_step(bench, IMPORTER);
    return verdict;
}

static struct buf bundle_of(struct space_bench *bench, unsigned writer, struct dot dot,
                            enum operation_form form, const struct knowledge *claimed)
{
    struct operation operation;
    enum operation_form stored;
    assert_int_equal(space_find_dot(bench_space(bench, writer), dot, &operation, &stored), ERR_OK);
    return bundle_bench_forge(&operation, form, claimed);
}

static struct buf export_sealed(struct space_bench *bench, unsigned from, const struct sha256 *key)
{
    struct bundle_export export;
    struct buf out;
    bundle_bench_begin(bench, from, NULL, &export, &out);
    export.writer.seal_key = key;
    while (!export.over)
        assert_int_equal(bundle_export_next(&export, 1, slice_of(NULL, 0), &out), ERR_OK);
    bundle_export_release(&export);
    return out;
}

// Tells the importer that the author's notes so far are stable.
static void confirm_notes(struct space_bench *bench)
{
    assert_int_equal(space_stabilise(bench_space(bench, IMPORTER), bench_effects(bench, IMPORTER),
                                     &bench_space(bench, AUTHOR)->known, &(struct knowledge){0}),
                     ERR_OK);
}

// Returns the forger's note 1 with the dot of another operation.
static struct operation twin_of(struct dot dot)
{
    struct operation twin = {.space = BENCH_SPACE, .counter = 1, .dot = dot};
    twin.key = key_of(FORGER, 1);
    operation_set_value(&twin, slice_of_text("text"));
    operation_sign(&twin, &secrets[FORGER]);
    return twin;
}

TEST(test_bundle_untrusted__a_sealed_bundle_delivers_the_notes_of_every_author)
{
    struct space_bench *bench = signed_bench();
    for (uint8_t note = 1; note <= 2; note++) {
        write_note(bench, AUTHOR, note);
        write_note(bench, AUTHOR, note);
        write_note(bench, FORGER, note);
        bench_send(bench, AUTHOR, FORGER);
        assert_int_equal(import_untrusted(bench, export_sealed(bench, FORGER, &seal_key)),
                         BUNDLE_APPLIED);
        assert_true(bench_live_equal(bench, FORGER, IMPORTER));
        assert_true(knowledge_contains(&bench_space(bench, IMPORTER)->known,
                                       &bench_space(bench, FORGER)->known));
    }
    bench_free(bench);
}

TEST(test_bundle_untrusted__a_wrong_seal_delivers_only_stable_notes)
{
    struct space_bench *bench = signed_bench();
    write_note(bench, AUTHOR, 1);
    confirm_notes(bench);
    write_note(bench, AUTHOR, 2);
    assert_int_equal(import_untrusted(bench, export_sealed(bench, AUTHOR, &(struct sha256){{6}})),
                     BUNDLE_REFUSED);
    assert_true(importer_shows(bench, AUTHOR, 1));
    assert_false(importer_shows(bench, AUTHOR, 2));
    bench_free(bench);
}

TEST(test_bundle_untrusted__a_seal_does_not_cover_what_follows_it)
{
    struct space_bench *bench = signed_bench();
    struct bundle_export export;
    struct buf bytes;
    write_note(bench, AUTHOR, 1);
    struct dot second = write_note(bench, AUTHOR, 2);
    bundle_bench_begin(bench, AUTHOR, NULL, &export, &bytes);
    export.writer.seal_key = &seal_key;
    assert_int_equal(bundle_export_next(&export, 1, slice_of(NULL, 0), &bytes), ERR_OK);
    assert_int_equal(bundle_write_checkpoint(&export.writer, &bytes), ERR_OK);
    export.writer.seal_key = NULL;
    struct operation twin = twin_of(second);
    assert_int_equal(bundle_write_operation(&export.writer, &twin, OPERATION_PUT, &bytes), ERR_OK);
    assert_int_equal(bundle_write_close(&export.writer, &(struct bundle_close){0}, &bytes), ERR_OK);
    bundle_export_release(&export);
    assert_int_equal(import_untrusted(bench, bytes), BUNDLE_REFUSED);
    assert_true(importer_shows(bench, AUTHOR, 1));
    assert_false(importer_shows(bench, FORGER, 1));
    bench_free(bench);
}

TEST(test_bundle_untrusted__cannot_claim_a_note_that_it_lacks)
{
    struct space_bench *bench = signed_bench();
    write_note(bench, AUTHOR, 1);
    bench_send(bench, AUTHOR, FORGER);
    struct dot own = write_note(bench, FORGER, 1);
    bench_send(bench, FORGER, AUTHOR);
    confirm_notes(bench);
    import_untrusted(
        bench, bundle_of(bench, FORGER, own, OPERATION_PUT, &bench_space(bench, FORGER)->known));
    bench_send(bench, AUTHOR, IMPORTER);
    assert_true(importer_shows(bench, AUTHOR, 1));
    bench_free(bench);
}

TEST(test_bundle_untrusted__cannot_move_the_horizon)
{
    struct space_bench *bench = signed_bench();
    write_note(bench, AUTHOR, 1);
    bench_send(bench, AUTHOR, FORGER);
    bench_publish(bench, FORGER, &bench_space(bench, AUTHOR)->known);
    import_untrusted(bench, bundle_bench_export(bench, FORGER, NULL, 1));
    assert_false(knowledge_is_empty(&bench_space(bench, FORGER)->horizon));
    assert_true(knowledge_is_empty(&bench_space(bench, IMPORTER)->horizon));
    bench_free(bench);
}

TEST(test_bundle_untrusted__cannot_relay_an_edit_without_its_text)
{
    struct space_bench *bench = signed_bench();
    write_note(bench, AUTHOR, 1);
    bench_send(bench, AUTHOR, IMPORTER);
    struct dot edit = write_note(bench, AUTHOR, 1);
    confirm_notes(bench);
    import_untrusted(bench, bundle_of(bench, AUTHOR, edit, OPERATION_BARE, &(struct knowledge){0}));
    assert_true(importer_shows(bench, AUTHOR, 1));
    bench_free(bench);
}

// The first note has an origin that the importer has never seen.
TEST(test_bundle_untrusted__cannot_take_the_next_dot_of_another_author)
{
    struct space_bench *bench = signed_bench();
    for (uint8_t note = 1; note <= 2; note++) {
        struct operation twin = twin_of(write_note(bench, AUTHOR, note));
        struct buf bytes = bundle_bench_forge(&twin, OPERATION_PUT, &(struct knowledge){0});
        assert_int_equal(import_untrusted(bench, bytes), BUNDLE_REFUSED);
        bench_send(bench, AUTHOR, IMPORTER);
        assert_true(importer_shows(bench, AUTHOR, note));
    }
    bench_free(bench);
}
