// The commands about annotations: annotate add, edit, rm and so on.
#ifndef BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_COMMANDS_H
#define BRUSIO_APP_ANNOTATIONS_CLI_ANNOTATE_COMMANDS_H

#include "app/annotations/cli/naming.h"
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
    OPTION_READ_ONLY,
    OPTION_MODERATOR,
    OPTION_EXPIRES,
    OPTION_PERSON,
    OPTION_ANNOTATE_END
};

extern const struct option_specs annotate_options;
extern const struct commands annotate_commands;
extern const struct commands sharing_commands;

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

// invite_command.c, people_commands.c and moderation_commands.c
command_run invite_command, invitations_list_command, invitations_revoke_command;
command_run people_list_command, people_show_command, people_add_command, people_grant_command,
    people_rename_command, people_token_command, people_revoke_command;
command_run moderation_list_command, moderation_ban_command, moderation_unban_command,
    moderation_hide_command, moderation_unhide_command, channels_delete_command;

// Replaces a name or short id in --author by the full id, which is stored in `id`.
WARN_UNUSED enum err annotate_resolve_author(struct session *session, char id[NAMING_ID_BYTES],
                                             struct errmsg *detail);

// Adds the options that choose among annotations to a path, as arguments.
void annotate_add_filters(const struct session *session, struct buf *path);

command_run devices_list_command, devices_revoke_command;

#endif
