#include "sim/check/epidemic_witness.h"

#include "base/check.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

enum { LOOKS_PER_STEP = 20, TEXT_BYTES = 256 };

void epidemic_witness_release(struct epidemic_witness *witness)
{
    epidemic_marks_release(&witness->marks);
    epidemic_marks_release(&witness->marks_durable);
    epidemic_marks_release(&witness->marks_stable);
    knowledge_release(&witness->stable);
    knowledge_release(&witness->stable_durable);
    knowledge_release(&witness->known_durable);
    knowledge_release(&witness->received);
}

void epidemic_witness_forget(struct epidemic_witness *witness)
{
    epidemic_marks_clear(&witness->marks);
    epidemic_marks_clear(&witness->marks_durable);
    knowledge_clear(&witness->stable);
    knowledge_clear(&witness->stable_durable);
    knowledge_clear(&witness->known_durable);
    knowledge_clear(&witness->received);
}

__attribute__((format(printf, 2, 3))) static void wrong(const struct epidemic_court *court,
                                                        const char *format, ...)
{
    char text[TEXT_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    court->on_wrong(court->context, text);
}

static void must_hold(const struct epidemic_court *court, uint32_t peer,
                      const struct knowledge *now, const struct knowledge *before, const char *what)
{
    if (!knowledge_contains(now, before))
        wrong(court, "peer %" PRIu32 ": the set of %s operations has shrunk", peer, what);
}

// --- disk loss

// Returns whether another peer has stored the operation durably.
static bool is_kept_elsewhere(const struct epidemic_court *court, uint32_t peer, struct dot dot)
{
    for (uint32_t i = 0; i < court->peers; i++)
        if (i != peer && knowledge_has(&court->witness_of(court->context, i)->known_durable, dot))
            return true;
    return false;
}

void epidemic_witness_on_loss(struct epidemic_court *court, uint32_t peer)
{
    struct epidemic_witness *witness = court->witness_of(court->context, peer);
    for (uint32_t i = 0; i < court->oracle->count; i++) {
        struct oracle_operation *operation = court->oracle->list[i];
        bool had = operation->writer == peer || knowledge_has(&witness->received, operation->dot);
        if (had && !is_kept_elsewhere(court, peer, operation->dot))
            operation->may_be_lost = true;
    }
    epidemic_witness_forget(witness);
}

// --- recording writes

// Reads the operation whose ID is `witness->written` from the peer's store, and adds it to the
// oracle (the simulator's record of all writes).
static void note_operation(struct epidemic_court *court, struct epidemic_witness *witness,
                           uint32_t peer, struct space *space)
{
    struct operation operation;
    enum operation_form form;
    if (space_find_dot(space, witness->written, &operation, &form) != ERR_OK) {
        wrong(court, "peer %" PRIu32 " has lost an operation that it wrote", peer);
        return;
    }
    const struct oracle_operation *noted = epidemic_oracle_add(
        court->oracle, &operation, epidemic_oracle_key_of(court->oracle, operation.key), peer);
    if (noted == NULL)
        wrong(court,
              "peer %" PRIu32 " reused the dot %016" PRIx64 ".%" PRIu64 " for a second operation",
              peer, witness->written.origin, witness->written.sequence);
    else
        court->on_written(court->context, peer, space, noted);
}

// The peer has switched to a new origin (the actor ID under which it writes) since the last check.
// Records the writes that it made under the old origin before the switch.
static void note_left(struct epidemic_court *court, struct epidemic_witness *witness, uint32_t peer,
                      struct space *space)
{
    struct dot next = {witness->written.origin, witness->written.sequence + 1};
    while (next.origin != 0 && !court->is_over(court->context) &&
           knowledge_has(&space->known, next) &&
           epidemic_oracle_find(court->oracle, next) == NULL) {
        witness->written = next;
        note_operation(court, witness, peer, space);
        next.sequence++;
    }
}

// Records in the oracle (the simulator's record of all writes) the operations that the peer has
// written since it was last checked.
static void note_written(struct epidemic_court *court, struct epidemic_witness *witness,
                         uint32_t peer, struct space *space)
{
    if (space->origin != witness->written.origin) {
        note_left(court, witness, peer, space);
        witness->written = (struct dot){.origin = space->origin};
    }
    while (space->origin != 0 && witness->written.sequence + 1 < space->next &&
           !court->is_over(court->context)) {
        witness->written.sequence++;
        note_operation(court, witness, peer, space);
    }
}

// --- checking visible versions

static bool take_stable(void *context, const struct space_version *version)
{
    struct epidemic_shown *out = context;
    *out = epidemic_shown_of(version);
    return true;
}

static void judge(const struct epidemic_court *court, uint32_t peer, const char *what)
{
    if (what != NULL)
        wrong(court, "peer %" PRIu32 ", %s", peer, what);
}

// Checks a stable read of the key, which sees only writes that the keyspace's primary has
// confirmed. `court->sight` must hold the key's current versions.
static void look_at_stable(struct epidemic_court *court, struct epidemic_witness *witness,
                           uint32_t peer, struct space *space, uint32_t key)
{
    char name[EPIDEMIC_KEY_BYTES];
    char text[EPIDEMIC_SIGHT_TEXT_BYTES];
    struct epidemic_shown shown;
    enum err error =
        space_read(space, epidemic_oracle_key(key, name), SPACE_STABLE, take_stable, &shown);
    if (error == ERR_OK)
        judge(court, peer,
              epidemic_sight_judge_stable(court->oracle, court->sight, &shown,
                                          &witness->marks_stable, text));
    else if (error != ERR_NOT_FOUND && error != ERR_UNAVAILABLE)
        wrong(court, "peer %" PRIu32 ", key %" PRIu32 ", stable: %s", peer, key, err_name(error));
}

static void look_at_key(struct epidemic_court *court, struct epidemic_witness *witness,
                        uint32_t peer, struct space *space, uint32_t key)
{
    char name[EPIDEMIC_KEY_BYTES];
    char text[EPIDEMIC_SIGHT_TEXT_BYTES];
    enum epidemic_rigor rigor =
        court->oracle->at_risk[key] ? EPIDEMIC_RIGOR_WRITTEN : EPIDEMIC_RIGOR_FULL;
    court->looks++;
    enum err error = epidemic_sight_take(space, epidemic_oracle_key(key, name), key, court->sight);
    if (error != ERR_OK) {
        wrong(court, "peer %" PRIu32 ", key %" PRIu32 ": %s", peer, key, err_name(error));
        return;
    }
    judge(court, peer,
          epidemic_sight_judge(court->oracle, court->sight, rigor, &witness->marks, text));
    if (rigor == EPIDEMIC_RIGOR_FULL)
        look_at_stable(court, witness, peer, space, key);
}

void epidemic_witness_look_at_all(struct epidemic_court *court, struct epidemic_witness *witness,
                                  uint32_t peer, struct space *space)
{
    for (uint32_t key = 0; key < court->oracle->keys && !court->is_over(court->context); key++)
        look_at_key(court, witness, peer, space, key);
}

static void look_at_change(struct epidemic_court *court, struct epidemic_witness *witness,
                           uint32_t peer, struct space *space)
{
    struct epidemic_oracle *oracle = court->oracle;
    witness->revision = space->revision;
    if (!knowledge_contains(&witness->received, &space->known))
        knowledge_copy(&witness->received, &space->known);
    if (!knowledge_contains(&oracle->horizon, &space->horizon))
        CHECK(knowledge_merge(&oracle->horizon, &space->horizon) == ERR_OK);
    must_hold(court, peer, &space->stable, &witness->stable, "stable");
    if (!knowledge_contains(&witness->stable, &space->stable))
        knowledge_copy(&witness->stable, &space->stable);
    uint32_t first = (uint32_t)rng_below(court->rng, oracle->keys);
    for (uint32_t i = 0; i < LOOKS_PER_STEP && i < oracle->keys; i++)
        look_at_key(court, witness, peer, space, (first + i) % oracle->keys);
}

void epidemic_witness_after_step(struct epidemic_court *court, struct epidemic_witness *witness,
                                 uint32_t peer, struct space *space)
{
    note_written(court, witness, peer, space);
    if (space->revision != witness->revision)
        look_at_change(court, witness, peer, space);
}

void epidemic_witness_on_durable(struct epidemic_witness *witness, const struct space *space)
{
    epidemic_marks_copy(&witness->marks_durable, &witness->marks);
    if (!knowledge_contains(&witness->stable_durable, &space->stable))
        knowledge_copy(&witness->stable_durable, &space->stable);
    if (!knowledge_contains(&witness->known_durable, &space->known))
        knowledge_copy(&witness->known_durable, &space->known);
}

// A crash may roll back state that was not durable, so the checks of a restarted peer resume from
// its last durable state.
void epidemic_witness_on_start(struct epidemic_court *court, struct epidemic_witness *witness,
                               uint32_t peer, const struct space *space)
{
    must_hold(court, peer, &space->known, &witness->known_durable, "known");
    must_hold(court, peer, &space->stable, &witness->stable_durable, "stable");
    knowledge_copy(&witness->stable, &space->stable);
    knowledge_copy(&witness->received, &space->known);
    epidemic_marks_copy(&witness->marks, &witness->marks_durable);
    epidemic_marks_clear(&witness->marks_stable);
    witness->revision = space->revision;
    witness->written = (struct dot){.origin = space->origin};
    if (space->origin != 0 && space->next > 0)
        witness->written.sequence = space->next - 1;
}
