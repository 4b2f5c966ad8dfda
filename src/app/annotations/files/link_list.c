// Text with one link per line: hand-written lists, OneTab exports, and eMule collections in their
// text form. A title may follow a web URL, and lines that start with # are comments:
//
//     https://example.org | Title
#include "app/annotations/files/note_format.h"

#include "base/text.h"

enum { LINES_EXAMINED_MAX = 100 };

// An ed2k or magnet link extends to the end of the line, because its file name may contain spaces.
static bool is_file_link(struct slice line)
{
    return text_begins(line, "ed2k:") || text_begins(line, "magnet:");
}

static bool starts_with_web_url(struct slice line)
{
    return text_begins(line, "http://") || text_begins(line, "https://") ||
           text_begins(line, "www.");
}

// Removes double quotes around the whole line, which spreadsheets add if it contains a comma.
static struct slice unquoted(struct slice line)
{
    bool is_quoted = line.length > 2 && line.bytes[0] == '"' &&
                     memchr(line.bytes + 1, '"', line.length - 1) == line.bytes + line.length - 1;
    return is_quoted ? slice_of(line.bytes + 1, line.length - 2) : line;
}

// Reads the next line without its surrounding whitespace. Returns false at the end of the text.
static bool next_line(struct slice text, size_t *at, struct slice *out)
{
    size_t end = *at;
    if (*at >= text.length)
        return false;
    while (end < text.length && text.bytes[end] != '\n' && text.bytes[end] != '\r')
        end++;
    *out = text_trim(slice_of(text.bytes + *at, end - *at));
    bool is_crlf = end + 1 < text.length && text.bytes[end] == '\r' && text.bytes[end + 1] == '\n';
    *at = end + (is_crlf ? 2 : 1);
    return true;
}

static bool is_entry(struct slice line)
{
    return line.length > 0 && line.bytes[0] != '#';
}

// Returns true if the line has a tab, or a comma or semicolon in or right after its first word.
static bool looks_like_row(struct slice line)
{
    for (size_t i = 0; i < line.length && (i < 2 || line.bytes[i - 2] != ' '); i++)
        if (line.bytes[i] == ',' || line.bytes[i] == ';')
            return true;
    return memchr(line.bytes, '\t', line.length) != NULL;
}

// Returns true if at least half of the file's first entries are links. A line that looks like a
// table row does not count as a link, because one of its other columns might mark it as private.
static bool link_list_recognizes(const struct source_file *file)
{
    struct slice line;
    size_t entries = 0;
    size_t links = 0;
    for (size_t at = 0; entries < LINES_EXAMINED_MAX && next_line(file->text, &at, &line);) {
        if (!is_entry(line))
            continue;
        struct slice cell = unquoted(line);
        bool is_row = cell.length == line.length && looks_like_row(line);
        if (entries++ == 0 && is_row && !is_file_link(cell) && !starts_with_web_url(cell))
            return false;
        links += is_file_link(cell) || (starts_with_web_url(cell) && !is_row);
    }
    return links > 0 && 2 * links >= entries;
}

static void read_url_and_title(struct source_note *note, struct slice line)
{
    size_t end = 0;
    while (end < line.length && line.bytes[end] != ' ' && line.bytes[end] != '\t')
        end++;
    struct slice title = text_trim(slice_of(line.bytes + end, line.length - end));
    if (title.length > 0 && (title.bytes[0] == '|' || title.bytes[0] == '-') &&
        (title.length == 1 || title.bytes[1] == ' '))
        title = text_trim(slice_of(title.bytes + 1, title.length - 1));
    importer_append(&note->link, slice_of(line.bytes, end));
    importer_append(&note->title, title);
}

static void link_list_read(const struct source_file *file, struct importer *importer)
{
    struct slice line;
    size_t number = 0;
    for (size_t at = 0; importer->error == ERR_OK && next_line(file->text, &at, &line);) {
        number++;
        if (!is_entry(line)) {
            if (line.length > 0)
                importer_count_metadata(importer, slice_of_text("# comment"));
            continue;
        }
        line = unquoted(line);
        importer_begin(importer, number);
        if (is_file_link(line) ||
            !(starts_with_web_url(line) || memchr(line.bytes, '|', line.length)))
            importer_append(&importer->note.link, line);
        else
            read_url_and_title(&importer->note, line);
        importer_end(importer);
    }
}

const struct note_format format_link_list = {.name = "a list of links",
                                             .unit = "line",
                                             .recognizes = link_list_recognizes,
                                             .read = link_list_read};
