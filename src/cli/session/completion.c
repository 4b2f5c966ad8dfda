#include "cli/session/completion.h"

#include <stdio.h>

static const char bash_script[] =
    "# bash completion for brusio: source it, or save it as brusio in\n"
    "# ~/.local/share/bash-completion/completions\n"
    "_brusio() {\n"
    "    local IFS=$'\\n' found\n"
    "    found=$(\"$1\" completion suggest -- \"${COMP_WORDS[@]:1:COMP_CWORD}\" 2>/dev/null)\n"
    "    COMPREPLY=($(cut -f 1 <<<\"$found\"))\n"
    "}\n"
    "complete -o default -F _brusio brusio\n";

static const char zsh_script[] =
    "#compdef brusio\n"
    "# zsh completion for brusio: save it as _brusio in a directory of $fpath\n"
    "_brusio() {\n"
    "    local -a found\n"
    "    local word about\n"
    "    while IFS=$'\\t' read -r word about; do\n"
    "        found+=(\"${word}:${about}\")\n"
    "    done < <(\"${words[1]}\" completion suggest -- \"${(@)words[2,CURRENT]}\" 2>/dev/null)\n"
    "    if (( $#found )); then _describe brusio found; else _files; fi\n"
    "}\n"
    "if [ \"$funcstack[1]\" = _brusio ]; then _brusio \"$@\"; else compdef _brusio brusio; fi\n";

static const char fish_script[] =
    "# fish completion for brusio: save it as ~/.config/fish/completions/brusio.fish\n"
    "function __brusio_suggests\n"
    "    set -l words (commandline -opc) (commandline -ct)\n"
    "    set -g __brusio_found ($words[1] completion suggest -- $words[2..-1] 2>/dev/null)\n"
    "    test (count $__brusio_found) -gt 0\n"
    "end\n"
    "complete -c brusio -n __brusio_suggests -f -a '$__brusio_found'\n";

bool completion_print_script(const char *shell)
{
    static const struct {
        const char *shell;
        const char *script;
    } scripts[] = {{"bash", bash_script}, {"zsh", zsh_script}, {"fish", fish_script}};
    for (size_t i = 0; i < sizeof scripts / sizeof *scripts; i++) {
        if (strcmp(scripts[i].shell, shell) == 0) {
            fputs(scripts[i].script, stdout);
            return true;
        }
    }
    return false;
}

// Prints one completion candidate if it starts with `begun`, the text typed so far. The candidate
// is `before` followed by the first `length` bytes of `word`. Its description is the first line of
// `about`.
static void offer(const char *begun, const char *before, const char *word, size_t length,
                  const char *about)
{
    size_t dashes = strlen(before);
    size_t typed = strlen(begun);
    if (strncmp(before, begun, dashes < typed ? dashes : typed) != 0)
        return;
    if (typed > dashes &&
        (typed - dashes > length || memcmp(word, begun + dashes, typed - dashes) != 0))
        return;
    printf("%s%.*s\t%.*s\n", before, (int)length, word, (int)strcspn(about, "\n"), about);
}

static void offer_choices(const char *begun, const struct option_spec *spec)
{
    for (const char *choice = spec->value_name; choice != NULL;) {
        size_t length = strcspn(choice, "|");
        offer(begun, "", choice, length, "");
        choice = choice[length] == '|' ? choice + length + 1 : NULL;
    }
}

static void offer_options(const char *begun, const struct options *options, option_set taken)
{
    const struct option_spec *spec;
    for (unsigned id = 0; (spec = option_spec_of(options, id)) != NULL; id++) {
        if ((taken & OPTION_BIT(id)) != 0)
            offer(begun, "--", spec->name, strlen(spec->name), spec->help);
    }
}

// Offers the subcommands of `group`, or the top-level commands if `group` is NULL.
static void offer_names(const char *begun, const struct command_list *list, const char *group)
{
    const struct command *command;
    const char *former = "";
    size_t group_length = group != NULL ? strlen(group) : 0;
    for (size_t i = 0; (command = command_at(list, i)) != NULL; i++) {
        const char *name = command->name;
        if (group != NULL) {
            if (strncmp(name, group, group_length) != 0 || name[group_length] != ' ')
                continue;
            name += group_length + 1;
        }
        size_t length = strcspn(name, " ");
        // Commands with the same first word are adjacent in the command table. Offer that word
        // once.
        if (strncmp(former, name, length) != 0 || (former[length] != '\0' && former[length] != ' '))
            offer(begun, "", name, length, name[length] == '\0' ? command->summary : "");
        former = name;
    }
}

// The state of the command line before the word that is being completed.
struct typed {
    const char *operands[OPTION_WORDS_MAX];
    size_t operand_count;
    const struct option_spec *open; // an option that waits for its value, or NULL
};

static void read_word(struct typed *typed, const struct options *options, const char *word)
{
    unsigned id;
    if (strcmp(word, "=") == 0) // bash splits --option=value into three words
        return;
    if (strncmp(word, "--", 2) == 0) {
        // "--name=value" matches no option here, so no value is expected after it.
        const struct option_spec *spec = options_find(options, word + 2, strlen(word + 2), &id);
        typed->open = spec != NULL && spec->value_name != NULL ? spec : NULL;
    } else if (typed->open != NULL) {
        typed->open = NULL;
    } else if (word[0] != '-' && typed->operand_count < OPTION_WORDS_MAX) {
        typed->operands[typed->operand_count++] = word;
    }
}

void completion_suggest(const struct command_list *list, const struct options *options,
                        option_set common, const char *const *words, size_t count)
{
    struct typed typed = {.open = NULL};
    const char *begun = count > 0 ? words[count - 1] : "";
    size_t name_count;
    for (size_t i = 0; i + 1 < count; i++)
        read_word(&typed, options, words[i]);
    const struct command *command =
        command_find(list, typed.operands, typed.operand_count, &name_count);
    if (typed.open != NULL && typed.open->kind == OPTION_KIND_CHOICE)
        offer_choices(strcmp(begun, "=") == 0 ? "" : begun, typed.open);
    else if (typed.open == NULL && begun[0] == '-')
        offer_options(begun, options,
                      common | (command != NULL ? command->options : OPTIONS_OF_CLIENT));
    else if (typed.open == NULL && typed.operand_count < 2)
        offer_names(begun, list, typed.operand_count == 0 ? NULL : typed.operands[0]);
}
