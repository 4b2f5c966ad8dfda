#include "app/annotations/cli/annotate_commands.h"

// The options must be listed in the order of their OPTION_* constants in annotate_commands.h.
static const struct option_spec option_rows[OPTION_ANNOTATE_END - OPTION_COUNT] = {
    SPEC_TEXT("channel", "NAME", "the annotation channel"),
    SPEC_TEXT("link", "LINK",
              "select only annotations on this URL,\n"
              "magnet link or ed2k link"),
    SPEC_TEXT("author", "AUTHOR",
              "select only annotations by the author with\n"
              "this name or id"),
    SPEC_TEXT("search", "TEXT", "select only annotations that contain TEXT"),
    SPEC_FLAG("muted", "include muted authors"),
    SPEC_CHOICE("sort", "time|created|rating",
                "sort by the time of the last change\n"
                "(default), by creation time or by rating"),
    SPEC_CHOICE("order", "desc|asc",
                "desc: newest or highest rated first\n"
                "(default); asc: oldest or lowest rated first"),
    SPEC_TEXT("rating", "0-5", "set the rating; 'none' removes the rating"),
    SPEC_TEXT("tags", "TAG,...", "set the tags; '' removes all tags"),
    SPEC_TEXT("reply-to", "ID", "write a reply to the annotation ID"),
    SPEC_FLAG("as-own", "import other authors' annotations as yours"),
    SPEC_FLAG("with-private",
              "also import private entries, which every\nreader of the channel can then see"),
    SPEC_CHOICE("dates", "day-first|month-first",
                "how to read a date such as 01/02/2026 if\n"
                "no other date in the file shows the order\n"
                "of day and month"),
    SPEC_CHOICE("format", "web-annotation|bookmarks|csv|tsv|emulecollection",
                "the output format (default: chosen by the\n"
                "extension of the file name)"),
    SPEC_TEXT("amule", "ADDRESS",
              "a remote aMule: HOST:PORT, or\nhttp://HOST:PORT for its REST interface"),
    SPEC_TEXT("amule-dir", "DIR", "aMule's directory (default ~/.aMule)"),
    SPEC_TEXT("amule-password-file", "FILE", "read aMule's password from FILE"),
    SPEC_FLAG("watch", "keep syncing until Ctrl-C"),
    SPEC_FLAG("read-only", "allow reading but not writing"),
    SPEC_FLAG("moderator", "also allow hiding annotations and banning\nauthors"),
    SPEC_SECONDS("expires", 1, 366 * 24 * 3600, "how long the link is valid (default 7d)"),
    SPEC_TEXT("person", "PERSON", "invite an existing person, by name or id"),
};
_Static_assert(OPTION_ANNOTATE_END <= OPTIONS_MAX, "each option has a bit");

const struct option_specs annotate_options = {option_rows,
                                              sizeof option_rows / sizeof *option_rows};

#define BITS_ANNOTATION                                                                            \
    (OPTION_BIT(OPTION_CHANNEL) | OPTION_BIT(OPTION_RATING) | OPTION_BIT(OPTION_TAGS))
#define BITS_FILTER                                                                                \
    (OPTION_BIT(OPTION_CHANNEL) | OPTION_BIT(OPTION_LINK) | OPTION_BIT(OPTION_AUTHOR) |            \
     OPTION_BIT(OPTION_SEARCH) | OPTION_BIT(OPTION_MUTED))

static const struct command annotate_rows[] = {
    {.name = "annotate add",
     .operands = "LINK [TEXT|-]",
     .summary = "annotate a link",
     .detail = "Writes an annotation to --channel, signed with your author key if you use a\n"
               "personal token, and otherwise with that of the node that handles the request.\n"
               "LINK is a URL, a magnet link or an ed2k file link. '-' reads the text from\n"
               "standard input. At least one of TEXT, --rating and --tags is required.",
     .examples = "brusio annotate add https://example.com 'Worth reading' --channel books",
     .options = OPTIONS_OF_CLIENT | BITS_ANNOTATION | OPTION_BIT(OPTION_REPLY_TO),
     .words_min = 1,
     .words_max = 2,
     .connects = true,
     .run = annotate_add_command},
    {.name = "annotate edit",
     .operands = "ID [TEXT|-]",
     .summary = "edit one of your annotations",
     .detail = "Fields that you do not specify keep their values. The edit also replaces any\n"
               "conflicting versions.",
     .examples = "brusio annotate edit \"$ID\" --rating 4 --tags history,maps",
     .options = OPTIONS_OF_CLIENT | BITS_ANNOTATION,
     .words_min = 1,
     .words_max = 2,
     .connects = true,
     .run = annotate_edit_command},
    {.name = "annotate rm",
     .operands = "ID",
     .summary = "delete one of your annotations",
     .examples = "brusio annotate rm \"$ID\"",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_CHANNEL),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_rm_command},
    {.name = "annotate ls",
     .operands = "",
     .summary = "list annotations",
     .detail = "Lists one channel, or all channels that the node stores. The default --limit\n"
               "is 50.",
     .examples = "brusio annotate ls --channel books --sort rating",
     .options = OPTIONS_OF_CLIENT | BITS_FILTER | OPTION_BIT(OPTION_SORT) |
                OPTION_BIT(OPTION_ORDER) | OPTION_BIT(OPTION_LIMIT),
     .connects = true,
     .run = annotate_ls_command},
    {.name = "annotate show",
     .operands = "ID",
     .summary = "show an annotation and its conflicts",
     .detail = "If there are many conflicting versions, shows only those with the highest\n"
               "version numbers. --conflicts shows all versions.",
     .examples = "brusio annotate show \"$ID\" --conflicts",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_CHANNEL) | OPTION_BIT(OPTION_CONFLICTS),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_show_command},
    {.name = "annotate restore",
     .operands = "ID VERSION",
     .summary = "resolve a conflict by choosing a version",
     .detail = "VERSION is a version number that 'brusio annotate show' prints. The content of\n"
               "that version is written as a new version, which replaces all conflicting ones.",
     .examples = "brusio annotate restore \"$ID\" \"$VERSION\"",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_CHANNEL),
     .words_min = 2,
     .words_max = 2,
     .connects = true,
     .run = annotate_restore_command},
    {.name = "annotate channels",
     .alias = "annotate channels list",
     .operands = "",
     .summary = "list the channels that the node stores",
     .examples = "brusio annotate channels",
     .options = OPTIONS_OF_CLIENT,
     .connects = true,
     .run = annotate_channels_command},
    {.name = "annotate subscribe",
     .operands = "CHANNEL",
     .summary = "subscribe to a channel",
     .detail = "Creates the channel if it does not exist.",
     .examples = "brusio annotate subscribe books",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_subscribe_command},
    {.name = "annotate unsubscribe",
     .operands = "CHANNEL",
     .summary = "unsubscribe from a channel",
     .detail = "A roaming peer (a node that is not a cluster member) deletes its copy of the\n"
               "channel. A cluster member keeps its copy, so that other nodes can sync with\n"
               "it.",
     .examples = "brusio annotate unsubscribe books",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_unsubscribe_command},
    {.name = "annotate name",
     .operands = "[NAME]",
     .summary = "show or set your display name",
     .detail = "Readers see NAME next to your annotations. An empty NAME ('') removes your\n"
               "display name.",
     .examples = "brusio annotate name 'Ada Lovelace'",
     .options = OPTIONS_OF_CLIENT,
     .words_max = 1,
     .connects = true,
     .run = annotate_name_command},
    {.name = "annotate mute",
     .operands = "AUTHOR",
     .summary = "hide an author's annotations",
     .detail = "The annotations are hidden only in this node's listings and feeds. AUTHOR is a\n"
               "name or an id as listings print it.",
     .examples = "brusio annotate mute \"$AUTHOR\"",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_mute_command},
    {.name = "annotate unmute",
     .operands = "AUTHOR",
     .summary = "show a muted author's annotations again",
     .examples = "brusio annotate unmute \"$AUTHOR\"",
     .options = OPTIONS_OF_CLIENT,
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_unmute_command},
    {.name = "annotate muted",
     .alias = "annotate muted list",
     .operands = "",
     .summary = "list muted authors",
     .examples = "brusio annotate muted",
     .options = OPTIONS_OF_CLIENT,
     .connects = true,
     .run = annotate_muted_command},
    {.name = "annotate export",
     .operands = "CHANNEL",
     .summary = "export a channel",
     .detail = "Writes to standard output, or to --file. The default format is a Web\n"
               "Annotation document. --format, or the extension .html, .csv, .tsv or\n"
               ".emulecollection, selects another format. An eMule collection holds only the\n"
               "ed2k links.",
     .examples = "brusio annotate export books --file books.csv",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_FILE) | OPTION_BIT(OPTION_FORMAT),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_export_command},
    {.name = "annotate import",
     .operands = "FILE|URL|-",
     .summary = "import annotations or bookmarks",
     .detail = "Detects the format: browser bookmarks, Web Annotations, or an export of\n"
               "Hypothesis, Pinboard, Pocket, Instapaper or eMule. If a URL has several pages,\n"
               "all pages are imported. The entries become your annotations in --channel.\n"
               "Private entries are skipped unless you pass --with-private. Links to local files\n"
               "and URLs with passwords count as private. If any other entry or field would be\n"
               "dropped or changed, nothing is imported and the exit code is 4, unless --ignore\n"
               "accepts that loss. --dry-run prints the report without importing.\n"
               "In a file from 'annotate export', your own annotations are restored under\n"
               "their ids, unless the stored version is at least as new. Other authors'\n"
               "annotations are skipped, or become yours with --as-own. Annotations from\n"
               "another cluster keep their authors' signatures.",
     .examples = "brusio annotate import bookmarks.html --channel books",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_CHANNEL) | OPTION_BIT(OPTION_AS_OWN) |
                OPTION_BIT(OPTION_WITH_PRIVATE) | OPTION_BIT(OPTION_DATES) |
                OPTION_BIT(OPTION_DRY_RUN) | OPTION_BIT(OPTION_IGNORE) | OPTION_BIT(OPTION_CHARSET),
     .words_min = 1,
     .words_max = 1,
     .connects = true,
     .run = annotate_import_command},
    {.name = "annotate feed",
     .operands = "",
     .summary = "print new annotations until Ctrl-C",
     .examples = "brusio annotate feed --channel books",
     .options = OPTIONS_OF_CLIENT | BITS_FILTER,
     .connects = true,
     .run = annotate_feed_command},
    {.name = "amule sync",
     .operands = "--channel NAME",
     .summary = "sync annotations with a running aMule",
     .detail = "Shows the annotations on the files that aMule shares or downloads. Annotations\n"
               "that mark a file as fake come first. Your aMule comments and ratings become\n"
               "annotations in the channel, and your annotations become comments and ratings\n"
               "in aMule. If a comment and its annotation have both changed, the annotation\n"
               "wins.\n"
               "Your local aMule is found through its configuration and needs no password. For\n"
               "a remote aMule or the REST interface, use --amule-password-file or\n"
               "BRUSIO_AMULE_PASSWORD.",
     .examples = "brusio amule sync --channel files --watch",
     .options = OPTIONS_OF_CLIENT | OPTION_BIT(OPTION_CHANNEL) | OPTION_BIT(OPTION_AMULE) |
                OPTION_BIT(OPTION_AMULE_DIR) | OPTION_BIT(OPTION_AMULE_PASSWORD_FILE) |
                OPTION_BIT(OPTION_WATCH),
     .connects = true,
     .run = amule_sync_command},
};

const struct commands annotate_commands = COMMANDS_OF("annotations", "Annotations", annotate_rows);
