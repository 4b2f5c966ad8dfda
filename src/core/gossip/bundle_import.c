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
    if (import->restores && !import->space->setting.is_signed)
        reader->header.space = import->space->id;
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

// Returns whether the part that ends at `position` comes from an administrator or from a node.
static bool is_trusted(const struct bundle_import *import, uint64_t position)
{
    return !import->is_untrusted || position <= import->checker.sealed_bytes;
}

// Returns whether the operation may take the place of another author's operation. A signature does
// not prove that the dot is the author's own, and a peer skips every operation whose dot it knows.
// A stable dot is safe, because the primary has the real operation, and the session that would have
// delivered it restores it instead (rule R12).
static bool may_displace(const struct space *space, struct dot dot)
{
    return !knowledge_has(&space->known, dot) && !knowledge_has(&space->stable, dot);
}

static void apply_operation(struct bundle_import *import, struct effects *effects,
                            bundle_news *news, void *context)
{
    const struct operation *operation = &import->reader.operation;
    enum operation_form form = import->reader.form;
    bool may_be_forged = !is_trusted(import, import->reader.position);
    // A bare header would hide the note that it replaces without showing the new text.
    if (may_be_forged && form == OPERATION_BARE)
        return;
    enum space_outcome outcome =
        may_be_forged && may_displace(import->space, operation->dot)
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
        if (part == BUNDLE_HEADER && is_trusted(import, reader->position))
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
    return import->restores || knowledge_contains(known, &reader->close.horizon) ? BUNDLE_APPLIED
                                                                                 : BUNDLE_BEHIND;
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
    if (!is_trusted(import, reader->position - SHA256_BYTES))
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
