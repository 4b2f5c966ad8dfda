#include "sim/main/plan_file.h"

#include "base/number.h"
#include "sim/cluster/cluster_sim.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

enum { LINE_BYTES = 1024, NAME_BYTES = 32 };

// --- lists of names

typedef const char *name_of_kind(unsigned kind);

static const char *name_of_fault(unsigned kind)
{
    return fault_name((enum fault_kind)kind);
}

static const char *name_of_message(unsigned kind)
{
    return message_name((enum message_kind)kind);
}

static const char *hyphenate(const char *name, char word[NAME_BYTES])
{
    snprintf(word, NAME_BYTES, "%s", name);
    for (char *space = word; (space = strchr(space, ' ')) != NULL;)
        *space = '-';
    return word;
}

// Returns `count` if no kind has the name.
static unsigned find_kind(struct slice name, name_of_kind *name_of, unsigned count)
{
    char word[NAME_BYTES];
    unsigned kind = 0;
    while (kind < count && !slice_equal(name, slice_of_text(hyphenate(name_of(kind), word))))
        kind++;
    return kind;
}

static bool parse_kinds(const char *text, name_of_kind *name_of, unsigned count, message_kinds *out)
{
    while (*text != '\0') {
        size_t length = strcspn(text, ",");
        unsigned kind = find_kind(slice_of(text, length), name_of, count);
        if (kind == count)
            return false;
        *out |= (message_kinds)1 << kind;
        text += length + (text[length] == ',');
    }
    return *out != 0;
}

static void print_kinds(const char *before, message_kinds kinds, name_of_kind *name_of, FILE *out)
{
    char word[NAME_BYTES];
    for (unsigned kind = 0; kinds != 0; kind++, kinds >>= 1) {
        if ((kinds & 1) == 0)
            continue;
        fprintf(out, "%s%s", before, hyphenate(name_of(kind), word));
        before = ",";
    }
}

bool fault_kinds_parse(const char *text, uint64_t *out)
{
    message_kinds kinds = 0;
    bool is_valid = parse_kinds(text, name_of_fault, FAULT_KIND_COUNT, &kinds);
    *out |= (uint64_t)kinds;
    return is_valid;
}

void fault_kinds_print(uint64_t kinds, FILE *out)
{
    print_kinds("", kinds, name_of_fault, out);
}

// --- writing

static void print_choices(const struct choices *choices, FILE *out)
{
    fprintf(out, "with");
    for (enum choice choice = CHOICE_INTERVAL; choice < CHOICE_COUNT; choice++) {
        if (choices->of[choice] != 0)
            fprintf(out, " %s", choice_name(choice));
        if (choices->of[choice] != 0 && choice_has_values(choice))
            fprintf(out, "=%u", choices->of[choice]);
    }
    fprintf(out, "\n");
}

void plan_print(const struct strong_run_setting *setting)
{
    struct run_plan plan;
    strong_run_draw(setting, &plan);
    printf("seed %" PRIu64 ": %s, %u nodes\n  ", setting->seed, scene_name(plan.scene),
           plan.node_count);
    print_choices(&plan.choices, stdout);
    for (unsigned i = 0; i < plan.faults.count; i++) {
        const struct fault *fault = &plan.faults.faults[i];
        if (fault->round < plan.faults.rounds)
            printf("  %3u: round %u, after %" PRIu64 " ms: %s for %" PRIu64 " ms%s\n",
                   fault->number, fault->round + 1, fault->at_us / 1000, fault_name(fault->kind),
                   fault->lasts_us / 1000, fault->left_out ? " (skipped)" : "");
    }
}

static void write_number(FILE *out, const char *name, uint64_t number)
{
    if (number != 0)
        fprintf(out, " %s=%" PRIu64, name, number);
}

static void write_fault(FILE *out, const struct fault *fault)
{
    fprintf(out, "fault");
    print_kinds(" kind=", FAULT_KIND_BIT(fault->kind), name_of_fault, out);
    write_number(out, "at_us", fault->at_us);
    write_number(out, "lasts_us", fault->lasts_us);
    write_number(out, "seed", fault->seed);
    write_number(out, "aim", fault->aim);
    write_number(out, "victim", fault->victim);
    write_number(out, "drill", fault->drill);
    write_number(out, "needs_clients", fault->needs_clients);
    write_number(out, "awaits_failover", fault->awaits_failover);
    write_number(out, "skipped", fault->left_out);
    print_kinds(" messages=", fault->messages, name_of_message, out);
    fprintf(out, "\n");
}

static void write_plan(FILE *out, const struct strong_run_setting *setting)
{
    struct run_plan plan;
    strong_run_draw(setting, &plan);
    fprintf(out, "run seed=%" PRIu64, setting->seed);
    write_number(out, "nodes", setting->nodes);
    write_number(out, "steps", setting->steps);
    write_number(out, "hot", plan.faults.hot);
    write_number(out, "victim", plan.faults.victim);
    print_kinds(" only=", setting->only, name_of_fault, out);
    print_kinds(" held=", plan.faults.held, name_of_message, out);
    fprintf(out, "\n");
    print_choices(&plan.choices, out);
    for (unsigned round = 0; round < plan.faults.rounds; round++) {
        fprintf(out, "round lasts_us=%" PRIu64 "\n", plan.faults.round_us[round]);
        for (unsigned i = 0; i < plan.faults.count; i++)
            if (plan.faults.faults[i].round == round)
                write_fault(out, &plan.faults.faults[i]);
    }
}

enum err plan_file_save(const char *path, const struct strong_run_setting *setting,
                        struct errmsg *detail)
{
    FILE *out = fopen(path, "w");
    if (out != NULL)
        write_plan(out, setting);
    if (out == NULL || fclose(out) != 0)
        return errmsg_set(detail, ERR_IO, "cannot write the plan %s: %s", path, strerror(errno));
    return ERR_OK;
}

// --- reading

// A word of the form NAME=VALUE. `number` is valid after is_number has returned true.
struct field {
    const char *word;
    uint64_t number;
};

// Returns the field's value if it has this name, and otherwise an empty text.
static const char *value_of(const struct field *field, const char *name)
{
    size_t length = strlen(name);
    bool matches = strncmp(field->word, name, length) == 0 && field->word[length] == '=';
    return matches ? field->word + length + 1 : "";
}

static bool is_number(struct field *field, const char *name, uint64_t least, uint64_t most)
{
    return number_parse(value_of(field, name), least, most, &field->number);
}

static bool read_messages(const struct field *field, const char *name, message_kinds *out)
{
    const char *value = value_of(field, name);
    return *value != '\0' && parse_kinds(value, name_of_message, MESSAGE_KIND_COUNT, out);
}

static bool read_run_field(struct field *field, struct strong_run_setting *setting,
                           struct fault_plan *plan)
{
    if (is_number(field, "seed", 0, UINT64_MAX))
        setting->seed = field->number;
    else if (is_number(field, "nodes", STRONG_RUN_NODES_LEAST, CLUSTER_SIM_NODES_MAX))
        setting->nodes = (unsigned)field->number;
    else if (is_number(field, "steps", 1, STRONG_RUN_STEPS_MAX))
        setting->steps = (unsigned)field->number;
    else if (is_number(field, "hot", 0, 1))
        plan->hot = field->number != 0;
    else if (is_number(field, "victim", 0, UINT64_MAX))
        plan->victim = field->number;
    else
        return fault_kinds_parse(value_of(field, "only"), &setting->only) ||
               read_messages(field, "held", &plan->held);
    return true;
}

static bool read_fault_field(struct field *field, struct fault *fault)
{
    unsigned kind =
        find_kind(slice_of_text(value_of(field, "kind")), name_of_fault, FAULT_KIND_COUNT);
    if (kind != FAULT_KIND_COUNT)
        fault->kind = (enum fault_kind)kind;
    else if (is_number(field, "at_us", 0, INT64_MAX))
        fault->at_us = field->number;
    else if (is_number(field, "lasts_us", 0, INT64_MAX))
        fault->lasts_us = field->number;
    else if (is_number(field, "seed", 0, UINT64_MAX))
        fault->seed = field->number;
    else if (is_number(field, "aim", 0, FAULT_AIM_FOLLOWERS))
        fault->aim = (enum fault_aim)field->number;
    else if (is_number(field, "victim", 0, UINT64_MAX))
        fault->victim = field->number;
    else if (is_number(field, "drill", 0, FAULT_DRILL_RECOVER))
        fault->drill = (enum fault_drill)field->number;
    else if (is_number(field, "needs_clients", 0, 1))
        fault->needs_clients = field->number != 0;
    else if (is_number(field, "awaits_failover", 0, 1))
        fault->awaits_failover = field->number != 0;
    else if (is_number(field, "skipped", 0, 1))
        fault->left_out = field->number != 0;
    else
        return read_messages(field, "messages", &fault->messages);
    return true;
}

// Takes the first word of a line.
static bool begin_item(const char *item, struct fault_plan *plan)
{
    if (strcmp(item, "round") == 0)
        return plan->rounds++ < FAULT_ROUNDS_MAX;
    if (strcmp(item, "fault") != 0)
        return strcmp(item, "run") == 0 || strcmp(item, "with") == 0;
    if (plan->rounds == 0 || plan->count == FAULTS_MAX)
        return false;
    plan->faults[plan->count] =
        (struct fault){.number = plan->count + 1, .round = plan->rounds - 1};
    plan->count++;
    return true;
}

static bool read_field(const char *item, const char *word, struct strong_run_setting *setting,
                       struct fault_plan *plan)
{
    struct field field = {.word = word};
    if (strcmp(item, "run") == 0)
        return read_run_field(&field, setting, plan);
    if (strcmp(item, "with") == 0)
        return choices_parse(&setting->pinned, word, true);
    if (strcmp(item, "fault") == 0)
        return read_fault_field(&field, &plan->faults[plan->count - 1]);
    return number_parse(value_of(&field, "lasts_us"), 0, INT64_MAX,
                        &plan->round_us[plan->rounds - 1]);
}

// Returns the first word that is invalid, or NULL.
static const char *read_line(char *line, struct strong_run_setting *setting,
                             struct fault_plan *plan)
{
    static const char spaces[] = " \t\r\n";
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    char *rest;
    if (strncmp(line, byte_order_mark, strlen(byte_order_mark)) == 0)
        line += strlen(byte_order_mark);
    const char *item = strtok_r(line, spaces, &rest);
    if (item == NULL || item[0] == '#')
        return NULL;
    if (!begin_item(item, plan))
        return item;
    for (const char *word; (word = strtok_r(NULL, spaces, &rest)) != NULL;)
        if (!read_field(item, word, setting, plan))
            return word;
    return NULL;
}

enum err plan_file_load(const char *path, struct strong_run_setting *setting,
                        struct fault_plan *faults, struct errmsg *detail)
{
    char line[LINE_BYTES];
    const char *invalid = NULL;
    unsigned number = 0;
    FILE *in = fopen(path, "r");
    if (in == NULL)
        return errmsg_set(detail, ERR_IO, "cannot read the plan %s: %s", path, strerror(errno));
    *faults = (struct fault_plan){0};
    *setting = (struct strong_run_setting){.steps = STRONG_RUN_STEPS_DEFAULT, .saved = faults};
    for (enum choice choice = CHOICE_INTERVAL; choice < CHOICE_COUNT; choice++)
        choices_pin(&setting->pinned, choice, 0);
    for (; invalid == NULL && fgets(line, sizeof line, in) != NULL; number++)
        invalid = read_line(line, setting, faults);
    fclose(in);
    setting->rounds = faults->rounds > 0 ? faults->rounds : 1;
    if (invalid != NULL)
        return errmsg_set(detail, ERR_INVALID, "line %u of the plan %s: '%.60s' is invalid here",
                          number, path, invalid);
    if (setting->pinned.of[CHOICE_RANDOM_FAULTS] != 0 ? faults->rounds == 0 : number == 0)
        return errmsg_set(detail, ERR_INVALID, "the plan %s has no round", path);
    return ERR_OK;
}
