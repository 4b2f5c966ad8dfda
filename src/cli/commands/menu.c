#include "cli/commands/menu.h"

#include "base/number.h"
#include "base/check.h"
#include "cli/util/interrupt.h"
#include "cli/client/keyspace_list.h"
#include "cli/client/kv.h"
#include "cli/commands/kv_commands.h"
#include "cli/commands/membership.h"
#include "cli/commands/node_commands.h"
#include "cli/commands/space_commands.h"

#include <editline/readline.h>
#include <langinfo.h>
#include <locale.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

enum { LINE_BYTES_MAX = 64 * 1024, HISTORY_LINES_MAX = 500 };

struct menu {
    struct session *session;
    bool editing;
    const struct menu_choice *added; // after `choices`; then comes the exit
    size_t added_count;
};

// One line without its end, to be freed; NULL at the end of input. A line past LINE_BYTES_MAX reads
// as empty.
static char *read_plain(const char *prompt)
{
    printf("%s", prompt);
    fflush(stdout);
    char *line = memory_new(LINE_BYTES_MAX);
    if (fgets(line, LINE_BYTES_MAX, stdin) == NULL) {
        free(line);
        return NULL;
    }
    size_t length = strcspn(line, "\n");
    if (line[length] == '\0' && length == LINE_BYTES_MAX - 1) {
        for (int next = getchar(); next != EOF && next != '\n';)
            next = getchar();
        fprintf(stderr, "brusio: the line is too long: the limit is %d bytes\n",
                LINE_BYTES_MAX - 2);
        length = 0;
    }
    line[length] = '\0';
    return line;
}

// Ctrl-C leaves the menu here; while something is done it ends only that.
static char *read_line(const struct menu *menu, const char *prompt)
{
    interrupt_end();
    char *line = menu->editing ? readline(prompt) : read_plain(prompt);
    interrupt_init();
    return line;
}

struct session *menu_session(const struct menu *menu)
{
    return menu->session;
}

char *menu_ask(const struct menu *menu, const char *prompt)
{
    char *line = read_line(menu, prompt);
    if (menu->editing && line != NULL && line[0] != '\0')
        add_history(line);
    return line;
}

bool menu_is_good(const struct menu *menu, enum err e, const struct errmsg *detail)
{
    if (e != ERR_OK)
        session_fail(menu->session, e, detail);
    return e == ERR_OK;
}

static void set_strategy(struct menu *menu)
{
    struct errmsg detail = {0};
    char *strategy = menu_ask(menu, "Strategy (full or consistent): ");
    char *copies = NULL;
    struct copies held = {0};
    uint64_t factor = 0;
    if (strategy == NULL)
        return;
    bool consistent = strcmp(strategy, "consistent") == 0;
    if (!consistent && strcmp(strategy, "full") != 0) {
        session_usage(menu->session, "the strategy must be full or consistent, not '%s'", strategy);
        goto done;
    }
    if (consistent)
        copies = menu_ask(menu, "Copies of each key (default 3, or the current number of copies if "
                                "higher): ");
    if (copies != NULL && copies[0] != '\0' && !number_parse(copies, 1, 255, &factor)) {
        session_usage(menu->session, "'%s' is not a number from 1 to 255", copies);
        goto done;
    }
    if (menu_is_good(menu, strategy_set(&menu->session->client, strategy, factor, &held, &detail),
                     &detail)) {
        printf("The strategy is %s.\n", strategy);
        copies_print(&held);
    }
done:
    free(copies);
    free(strategy);
}

static void write_key(struct menu *menu)
{
    struct errmsg detail = {0};
    struct kv_outcome outcome;
    char *key = menu_ask(menu, "Key: ");
    char *value = key != NULL ? menu_ask(menu, "Value: ") : NULL;
    if (value != NULL &&
        menu_is_good(menu,
                     kv_put(&menu->session->client, session_keyspace(menu->session),
                            slice_of_text(key), slice_of_text(value), NULL, &outcome, &detail),
                     &detail))
        printf("%s.\n", outcome.created ? "Created" : "Updated");
    free(value);
    free(key);
}

static void read_key(struct menu *menu)
{
    struct errmsg detail = {0};
    struct answer answer;
    answer_init(&answer);
    char *key = menu_ask(menu, "Key: ");
    if (key != NULL && menu_is_good(menu,
                                    kv_get(&menu->session->client, session_keyspace(menu->session),
                                           slice_of_text(key), NULL, &answer, &detail),
                                    &detail)) {
        output_printable(stdout, buf_slice(&answer.body));
        putchar('\n');
        kv_commands_note(menu->session, &answer);
    }
    answer_release(&answer);
    free(key);
}

static void delete_key(struct menu *menu)
{
    struct errmsg detail = {0};
    char *key = menu_ask(menu, "Key: ");
    if (key != NULL &&
        menu_is_good(menu,
                     kv_delete(&menu->session->client, session_keyspace(menu->session),
                               slice_of_text(key), NULL, &detail),
                     &detail))
        printf("Deleted.\n");
    free(key);
}

static void list_keys(struct menu *menu)
{
    char *prefix = menu_ask(menu, "Prefix (empty for all keys): ");
    if (prefix == NULL)
        return;
    menu->session->options.text[OPTION_PREFIX] = prefix;
    list_command(menu->session);
    menu->session->options.text[OPTION_PREFIX] = NULL;
    free(prefix);
}

typedef enum err node_change(struct client *client, uint64_t id, struct errmsg *detail);

static void change_node(struct menu *menu, node_change *change, const char *done)
{
    struct errmsg detail = {0};
    uint64_t id;
    char *text = menu_ask(menu, "Node: ");
    if (text == NULL)
        return;
    if (!number_parse(text, 0, INT64_MAX, &id))
        session_usage(menu->session, "'%s' is not a node id", text);
    else if (menu_is_good(menu, change(&menu->session->client, id, &detail), &detail))
        printf("Node %llu %s.\n", (unsigned long long)id, done);
    free(text);
}

static void fail_one(struct menu *menu)
{
    change_node(menu, node_fail, "is failed");
}

static void recover_one(struct menu *menu)
{
    change_node(menu, node_recover, "is recovered");
}

static void show_nodes(struct menu *menu)
{
    struct errmsg detail = {0};
    struct node_list list;
    node_list_init(&list);
    if (menu_is_good(menu, node_list_fetch(&list, &menu->session->client, &detail), &detail))
        node_commands_print(menu->session, &list);
    node_list_release(&list);
}

static void recover_all(struct menu *menu)
{
    struct errmsg detail = {0};
    size_t recovered;
    if (menu_is_good(menu, node_commands_recover_all(menu->session, &recovered, &detail), &detail))
        printf("%zu recovered.\n", recovered);
}

static void add_node(struct menu *menu)
{
    struct errmsg detail = {0};
    char *address = menu_ask(menu, "Peer address of the new node (HOST:PORT): ");
    if (address == NULL)
        return;
    if (!membership_is_address(address))
        session_usage(menu->session, "'%s' is not HOST:PORT", address);
    else
        menu_is_good(menu, membership_add(menu->session, address, false, &detail), &detail);
    free(address);
}

static void remove_node(struct menu *menu)
{
    struct errmsg detail = {0};
    uint64_t id;
    char *text = menu_ask(menu, "Node: ");
    char *sure = text != NULL ? read_line(menu, "Remove it permanently (yes or no): ") : NULL;
    if (sure == NULL)
        goto done;
    if (!number_parse(text, 0, INT64_MAX, &id))
        session_usage(menu->session, "'%s' is not a node id", text);
    else if (strcmp(sure, "yes") != 0)
        printf("Nothing was changed.\n");
    else
        menu_is_good(menu, membership_remove(menu->session, id, false, &detail), &detail);
done:
    free(sure);
    free(text);
}

static void show_peers(struct menu *menu)
{
    struct errmsg detail = {0};
    menu_is_good(menu, space_commands_show_peers(menu->session, &detail), &detail);
}

static void show_stability(struct menu *menu)
{
    struct errmsg detail = {0};
    char *name = menu_ask(menu, "Keyspace: ");
    if (name != NULL)
        menu_is_good(menu, space_commands_show_stability(menu->session, name, &detail), &detail);
    free(name);
}

static const struct menu_choice choices[] = {
    {"Set the replication strategy", set_strategy},
    {"Write a key", write_key},
    {"Read a key", read_key},
    {"Delete a key", delete_key},
    {"Fail a node", fail_one},
    {"Recover a node", recover_one},
    {"Show the nodes", show_nodes},
    {"Recover all nodes", recover_all},
    {"Add a node", add_node},
    {"Remove a node", remove_node},
    {"Show the peers of optimistic keyspaces", show_peers},
    {"Show the stability of an optimistic keyspace", show_stability},
};

enum { CHOICE_COUNT = sizeof choices / sizeof *choices };

// The choice of this number, from 1; NULL for the last one, the exit.
static const struct menu_choice *choice_of(const struct menu *menu, uint64_t number)
{
    if (number <= CHOICE_COUNT)
        return &choices[number - 1];
    return number - CHOICE_COUNT <= menu->added_count ? &menu->added[number - CHOICE_COUNT - 1]
                                                      : NULL;
}

static void print_choice(const struct menu *menu, const char *key, const char *title)
{
    printf("  %s%2s%s  %s\n", output_color(&menu->session->output, COLOR_BOLD), key,
           output_plain(&menu->session->output), title);
}

static void print_choices(const struct menu *menu)
{
    putchar('\n');
    for (size_t i = 1; i <= CHOICE_COUNT + menu->added_count; i++) {
        char number[24];
        snprintf(number, sizeof number, "%zu", i);
        print_choice(menu, number, choice_of(menu, i)->title);
    }
    print_choice(menu, "l", "List keys");
    print_choice(menu, "q", "Quit");
}

// Runs one choice. Returns false to leave the menu.
static bool run_choice(struct menu *menu, const char *choice)
{
    // The number after the last choice also quits.
    const size_t count = CHOICE_COUNT + menu->added_count;
    uint64_t number = 0;
    bool is_number = number_parse(choice, 1, count + 1, &number);
    if ((is_number && choice_of(menu, number) == NULL) || strcasecmp(choice, "q") == 0 ||
        strcasecmp(choice, "quit") == 0 || strcasecmp(choice, "exit") == 0)
        return false;
    if (is_number)
        choice_of(menu, number)->run(menu);
    else if (strcasecmp(choice, "l") == 0 || strcasecmp(choice, "ls") == 0 ||
             strcasecmp(choice, "list") == 0)
        list_keys(menu);
    else if (choice[0] == '\0')
        print_choices(menu);
    else
        session_usage(menu->session, "'%s' is not one of the choices: enter 1 to %zu, l or q",
                      choice, count);
    return true;
}

// For lines that are not ASCII: an environment that says nothing is that of a container or a login
// over the network, whose terminal speaks UTF-8 all the same.
static void use_locale(void)
{
    const char *found = setlocale(LC_CTYPE, "");
    if (found == NULL || strcmp(nl_langinfo(CODESET), "ANSI_X3.4-1968") == 0)
        setlocale(LC_CTYPE, "C.UTF-8");
}

enum exit_code menu_run(struct session *session, const struct menu_choice *added,
                        size_t added_count)
{
    struct menu menu = {.session = session,
                        .added = added,
                        .added_count = added_count,
                        .editing = isatty(STDIN_FILENO) == 1 && session->output.terminal};
    if (session->output.json)
        return session_usage(session, "the menu is interactive and does not support --json");
    if (menu.editing) {
        use_locale();
        using_history();
        stifle_history(HISTORY_LINES_MAX);
    }
    print_choices(&menu);
    for (;;) {
        char *line = read_line(&menu, "\nChoice (Enter shows the menu, q quits): ");
        if (line == NULL) {
            putchar('\n');
            break;
        }
        char *choice = line + strspn(line, " \t");
        choice[strcspn(choice, " \t\r")] = '\0';
        bool stays = run_choice(&menu, choice);
        free(line);
        if (!stays)
            break;
        fflush(stdout);
    }
    return session_finish(session);
}
