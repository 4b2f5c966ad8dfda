// The commands about annotations: annotate add, edit, rm and so on.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_COMMANDS_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_COMMANDS_H

#include "cli/session/command.h"
#include "cli/commands/menu.h"

enum {
    OPTION_CHANNEL = OPTION_COUNT,
    OPTION_LINK,
    OPTION_AUTHOR,
    OPTION_SEARCH,
    OPTION_MUTED,
    OPTION_SORT,
    OPTION_ORDER,
    OPTION_RATING,
    OPTION_TAGS,
    OPTION_REPLY_TO,
    OPTION_AS_OWN,
    OPTION_WITH_PRIVATE,
    OPTION_DATES,
    OPTION_FORMAT,
    OPTION_AMULE,
    OPTION_AMULE_DIR,
    OPTION_AMULE_PASSWORD_FILE,
    OPTION_WATCH,
    OPTION_ANNOTATE_END
};

extern const struct option_specs annotate_options;
extern const struct commands annotate_commands;

// annotate_menu.c: what the menu offers.
enum { ANNOTATE_CHOICES = 2 };
extern const struct menu_choice annotate_choices[ANNOTATE_CHOICES];

// annotate_commands.c: one annotation.
command_run annotate_add_command, annotate_edit_command, annotate_rm_command, annotate_show_command,
    annotate_restore_command;

// annotate_list_commands.c: many, their channels, and whom not to see.
command_run annotate_ls_command, annotate_channels_command, annotate_subscribe_command,
    annotate_unsubscribe_command, annotate_mute_command, annotate_unmute_command,
    annotate_muted_command;

// annotate_name.c: what one is called.
command_run annotate_name_command;

// annotate_export.c, annotate_import.c: files.
command_run annotate_export_command, annotate_import_command;

// annotate_feed.c: as they come.
command_run annotate_feed_command;

// amule_sync.c: with an aMule.
command_run amule_sync_command;

// Adds the options that choose among annotations to a path, as arguments.
void annotate_add_filters(const struct session *session, struct buf *path);

#endif
