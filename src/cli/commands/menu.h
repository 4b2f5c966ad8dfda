// The numbered menu: everything a person tries first, one question at a time.
//
// Promise: on a terminal, lines can be edited and called back; from a pipe it reads the same lines
// plainly. An error is printed and the menu goes on; 9 or the end of input ends it with exit code
// 0.
#ifndef BRUSIO_CLI_COMMANDS_MENU_H
#define BRUSIO_CLI_COMMANDS_MENU_H

#include "cli/session/session.h"

struct menu;

struct menu_choice {
    const char *title;
    void (*run)(struct menu *menu);
};

// Offers its own choices, then those that are added, then the exit.
enum exit_code menu_run(struct session *session, const struct menu_choice *added,
                        size_t added_count);

// For choices.
struct session *menu_session(const struct menu *menu);

// One line that the user types, without its end, to be freed; NULL at the end of input. It can be
// called back later.
char *menu_ask(const struct menu *menu, const char *prompt);

// Reports a failure; true when there was none.
bool menu_is_good(const struct menu *menu, enum err e, const struct errmsg *detail);

#endif
