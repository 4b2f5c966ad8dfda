#include "app/annotations/cli/mule_report.h"

#include "app/annotations/amule/opinion.h"
#include "app/annotations/cli/annotation_view.h"
#include "base/check.h"
#include "json/members.h"

void mule_report_init(struct mule_report *report, const struct output *output)
{
    *report = (struct mule_report){.output = output, .told = json_object()};
    CHECK(report->told != NULL);
}

void mule_report_release(struct mule_report *report)
{
    json_decref(report->told);
}

// Returns whether this version of the note was already printed, and records it as printed.
static bool was_reported(struct mule_report *report, const json_t *note)
{
    const char *id = json_string_value(json_object_get(note, "id"));
    json_t *version = json_object_get(note, "version");
    if (id == NULL || version == NULL || json_equal(json_object_get(report->told, id), version))
        return true;
    members_put(report->told, id, json_incref(version));
    return false;
}

// Returns a new array of the notes in `thread` that have not been printed yet. Notes that flag the
// file as fake or corrupt come first.
static json_t *news_of(struct mule_report *report, const json_t *thread)
{
    json_t *warnings = json_array();
    json_t *others = json_array();
    for (size_t i = 0; i < json_array_size(thread); i++) {
        json_t *note = json_array_get(thread, i);
        if (!was_reported(report, note))
            members_append(opinion_is_warning(note) ? warnings : others, json_incref(note));
    }
    CHECK(json_array_extend(warnings, others) == 0);
    json_decref(others);
    return warnings;
}

static json_int_t count_warnings(const json_t *thread)
{
    json_int_t count = 0;
    for (size_t i = 0; i < json_array_size(thread); i++)
        count += opinion_is_warning(json_array_get(thread, i));
    return count;
}

// Returns a new array of the files that have notes not yet printed. Files that a note flags as fake
// or corrupt come first.
static json_t *gather(struct mule_report *report, const struct mule_sync *sync)
{
    json_t *warned = json_array();
    json_t *others = json_array();
    const char *identity;
    json_t *thread;
    json_object_foreach(sync->threads, identity, thread)
    {
        const json_t *file = json_object_get(sync->files, identity);
        json_t *notes = news_of(report, thread);
        json_int_t warnings = count_warnings(thread);
        if (json_array_size(notes) > 0 && file != NULL)
            members_append(warnings > 0 ? warned : others,
                           json_pack("{sO,sO,sO,sI,sO}", "name", json_object_get(file, "name"),
                                     "link", json_object_get(file, "link"), "shared",
                                     json_object_get(file, "shared"), "warnings", warnings,
                                     "annotations", notes));
        json_decref(notes);
    }
    CHECK(json_array_extend(warned, others) == 0);
    json_decref(others);
    return warned;
}

// --- text output

static void print_file(const struct output *output, const json_t *file)
{
    const json_t *notes = json_object_get(file, "annotations");
    json_int_t warnings = json_integer_value(json_object_get(file, "warnings"));
    printf("%s", output_color(output, COLOR_BOLD));
    annotation_view_print_text(json_object_get(file, "name"));
    printf("%s\n", output_plain(output));
    if (warnings > 0)
        printf("%s%lld %s: fake or corrupt%s\n", output_color(output, COLOR_RED),
               (long long)warnings, warnings == 1 ? "note says" : "notes say",
               output_plain(output));
    for (size_t i = 0; i < json_array_size(notes); i++)
        annotation_view_print(output, json_array_get(notes, i), false);
    putchar('\n');
}

static void print_opinion(const json_t *opinion)
{
    static const char *const ratings[OPINION_RATING_MAX + 1] = {
        "not rated", "fake or corrupt", "poor", "fair", "good", "excellent"};
    json_int_t rating = json_integer_value(json_object_get(opinion, "rating"));
    const json_t *comment = json_object_get(opinion, "comment");
    printf("%s", ratings[rating >= 0 && rating <= OPINION_RATING_MAX ? rating : 0]);
    if (json_string_length(comment) == 0)
        return;
    printf(", \"");
    annotation_view_print_text(comment);
    putchar('"');
}

static void print_mule_event(const struct mule_sync *sync, const json_t *event)
{
    const char *done = json_string_value(json_object_get(event, "done"));
    const char *identity = json_string_value(json_object_get(event, "file"));
    annotation_view_print_text(json_object_get(json_object_get(sync->files, identity), "name"));
    if (strcmp(done, "refused") == 0) {
        printf(": not changed: ");
        annotation_view_print_text(json_object_get(event, "reason"));
    } else {
        printf(strcmp(done, "from_amule") == 0 ? ": taken from aMule: " : ": written to aMule: ");
        print_opinion(json_object_get(event, "note"));
    }
    if (strcmp(done, "both_changed") == 0) {
        printf("; this replaced a conflicting change in aMule: ");
        print_opinion(json_object_get(event, "amule"));
    }
    putchar('\n');
}

static void print_all(struct mule_report *report, const struct mule_sync *sync, const json_t *files)
{
    size_t events = json_array_size(sync->events);
    for (size_t i = 0; i < json_array_size(files); i++)
        print_file(report->output, json_array_get(files, i));
    for (size_t i = 0; i < events; i++)
        print_mule_event(sync, json_array_get(sync->events, i));
    if (!report->begun)
        printf("%zu files, %zu with notes%s\n", json_object_size(sync->files),
               json_object_size(sync->threads), events == 0 ? "; nothing to change" : "");
}

void mule_report_print(struct mule_report *report, const struct mule_sync *sync)
{
    json_t *files = gather(report, sync);
    bool is_new = json_array_size(files) + json_array_size(sync->events) > 0;
    if (!report->output->json)
        print_all(report, sync, files);
    else if (is_new || !report->begun)
        output_json(json_pack("{ss,sI,sO,sO}", "status", "success", "total",
                              (json_int_t)json_object_size(sync->files), "files", files, "changes",
                              sync->events));
    report->begun = true;
    fflush(stdout);
    json_decref(files);
}
