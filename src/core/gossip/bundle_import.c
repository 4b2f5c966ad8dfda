#include "core/gossip/bundle_import.h"

#include "base/check.h"
#include "base/rule.h"

void bundle_import_init(struct bundle_import *import, struct space *space)
{
    *import = (struct bundle_import){.space = space};
    bundle_reader_init(&import->checker);
    bundle_reader_init(&import->reader);
}

void bundle_import_release(struct bundle_import *import)
{
    bundle_reader_release(&import->checker);
    bundle_reader_release(&import->reader);
}

// The next part, of this space.
static enum err read_next(const struct bundle_import *import, struct bundle_reader *reader,
                          enum bundle_part *out)
{
    enum err error = bundle_read_next(reader, out);
    if (error == ERR_OK && *out == BUNDLE_HEADER && reader->header.space != import->space->id)
        reader->error = error = ERR_FOREIGN;
    return error;
}

enum err bundle_import_check(struct bundle_import *import, struct slice portion)
{
    enum bundle_part part = BUNDLE_HEADER;
    enum err error = ERR_OK;
    CHECK(!import->is_checked);
    bundle_feed(&import->checker, portion);
    while (error == ERR_OK && part != BUNDLE_MORE && part != BUNDLE_OVER) {
        error = read_next(import, &import->checker, &part);
        import->operations += part == BUNDLE_OPERATION;
        if (part == BUNDLE_CHECKPOINT)
            import->intact_bytes = import->checker.position;
    }
    return error;
}

enum err bundle_import_checked(struct bundle_import *import)
{
    CHECK(!import->is_checked);
    enum err error = bundle_read_end(&import->checker);
    if (error != ERR_OK)
        return error;
    import->intact_bytes = import->checker.position;
    import->is_checked = true;
    return ERR_OK;
}

struct authorship {
    const struct signing_key *author;
    bool matches;
};

static bool compare_author(void *context, const struct operation *operation,
                           enum operation_form form, uint64_t id_head)
{
    struct authorship *authorship = context;
    (void)form;
    (void)id_head;
    authorship->matches =
        memcmp(&operation->author, authorship->author, sizeof operation->author) == 0;
    return false;
}

// Returns whether the operation may take the place of another author's operation. A signature does
// not prove that the dot is the author's own, and a peer skips every operation whose dot it knows.
// A stable dot is safe, because the primary has the real operation and the next session restores
// it (rule R12). Otherwise the origin must be new, or its oldest stored operation must have the
// same author.
static bool may_displace(struct space *space, const struct operation *operation)
{
    struct dot dot = operation->dot;
    if (knowledge_has(&space->known, dot) || knowledge_has(&space->stable, dot) ||
        (knowledge_of(&space->known, dot.origin) == NULL &&
         knowledge_of(&space->stable, dot.origin) == NULL))
        return false;
    struct authorship authorship = {.author = &operation->author};
    struct interval all = {.first = 1, .last = KNOWLEDGE_SEQUENCE_MAX};
    return space_walk_origin(space, dot.origin, all, compare_author, &authorship) != ERR_OK ||
           !authorship.matches;
}

static void apply_operation(struct bundle_import *import, struct effects *effects,
                            bundle_news *news, void *context)
{
    const struct operation *operation = &import->reader.operation;
    enum operation_form form = import->reader.form;
    // A bare header would hide the note that it replaces without showing the new text.
    if (import->is_untrusted && form == OPERATION_BARE)
        return;
    enum space_outcome outcome =
        import->is_untrusted && may_displace(import->space, operation)
            ? SPACE_REFUSED
            : space_apply(import->space, effects, operation, form, SPACE_FROM_SESSION);
    import->outcomes[outcome]++;
    if (outcome == SPACE_NEWS && news != NULL)
        news(context, import->space, operation->dot);
}

enum err bundle_import_apply(struct bundle_import *import, struct effects *effects,
                             struct slice portion, bundle_news *news, void *context)
{
    struct bundle_reader *reader = &import->reader;
    enum bundle_part part = BUNDLE_HEADER;
    CHECK(import->intact_bytes > 0);
    bundle_feed(reader, portion);
    while (part != BUNDLE_MORE && part != BUNDLE_OVER) {
        enum err error = read_next(import, reader, &part);
        if (error != ERR_OK)
            return error;
        if (part == BUNDLE_HEADER && !import->is_untrusted)
            space_hear(import->space, effects, &reader->header.since);
        else if (part == BUNDLE_OPERATION)
            apply_operation(import, effects, news, context);
    }
    return ERR_OK;
}

// Why known here by now is enough, although some of it came only with this bundle: what came was
// applied, so that each of its dots is held, or covered, like any other that is known.
static enum bundle_verdict judge_close(const struct bundle_import *import)
{
    const struct knowledge *known = &import->space->known;
    const struct bundle_reader *reader = &import->reader;
    if (import->outcomes[SPACE_REFUSED] > 0 || import->outcomes[SPACE_BAD] > 0)
        return BUNDLE_REFUSED;
    if (RULE(BUNDLE_SINCE) && !knowledge_contains(known, &reader->header.since))
        return BUNDLE_GAP;
    return knowledge_contains(known, &reader->close.horizon) ? BUNDLE_APPLIED : BUNDLE_BEHIND;
}

enum err bundle_import_close(struct bundle_import *import, struct effects *effects,
                             enum bundle_verdict *out)
{
    struct bundle_reader *reader = &import->reader;
    CHECK(import->is_checked);
    enum err error = bundle_read_end(reader);
    if (error == ERR_OK && sha256_compare(&reader->sum, &import->checker.sum) != 0)
        reader->error = error = ERR_CORRUPT;
    if (error != ERR_OK)
        return error;
    *out = judge_close(import);
    if (import->is_untrusted)
        return ERR_OK;
    space_hear(import->space, effects, &reader->close.known);
    if (*out != BUNDLE_APPLIED)
        return ERR_OK;
    error = space_apply_close(import->space, effects, &reader->close.known);
    if (error != ERR_OK)
        return error;
    // With what the exporter knew comes what it dropped for knowing that all know it.
    static const struct knowledge none;
    return space_stabilise(import->space, effects, &none, &reader->close.horizon);
}
