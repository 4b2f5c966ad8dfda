#include "base/file_type.h"

#include "base/text.h"
#include "base/transcode.h"

enum { QUOTED_PATH_BYTES_MAX = 160 };

struct file_type {
    size_t offset;
    const char *magic;
    const char *contains; // optional: text that must also occur in the file's first bytes
    const char *name;
    const char *advice;
    // Set if `advice` ends with a command that needs the file's path appended.
    bool takes_path;
};

#define SAVE_AS_CSV "save it as CSV (UTF-8), or run: soffice --headless --convert-to csv"

static const struct file_type types[] = {
    {0, "PK\3\4", "[Content_Types].xml", "a Microsoft Office file (ZIP)", SAVE_AS_CSV, true},
    {0, "PK\3\4", "xl/worksheets/", "an Excel workbook (ZIP)", SAVE_AS_CSV, true},
    {0, "PK\3\4", "_rels/", "a Microsoft Office file (ZIP)", SAVE_AS_CSV, true},
    {0, "PK\3\4", "opendocument.spreadsheet", "a spreadsheet (ZIP)", SAVE_AS_CSV, true},
    {0, "PK\3\4", NULL, "a ZIP archive", "import the files in it after running: unzip", true},
    {0, "PK\5\6", NULL, "an empty ZIP archive", "export the data again", false},
    {0, "\xd0\xcf\x11\xe0", NULL, "a Microsoft Office file", SAVE_AS_CSV, true},
    {0, "\x1f\x8b", NULL, "compressed with gzip", "decompress it first: gunzip -k", true},
    {0, "BZh", "1AY&SY", "compressed with bzip2", "decompress it first: bunzip2 -k", true},
    {0, "\3757zXZ", NULL, "compressed with xz", "decompress it first: unxz -k", true},
    {0, "\x28\xb5\x2f\xfd", NULL, "compressed with zstd", "decompress it first: unzstd", true},
    {0, "7z\xbc\xaf", NULL, "a 7-Zip archive", "import the files in it after running: 7z x", true},
    {257, "ustar  ", NULL, "a tar archive", "import the files in it after running: tar xf", true},
    {0, "%PDF-", NULL, "a PDF document", "export the data as CSV or JSON instead", false},
    {0, "mozLz40", NULL, "a compressed Firefox bookmark backup",
     "use \"Export Bookmarks to HTML\" in Firefox instead", false},
    {0, "bplist0", NULL, "a binary property list",
     "use the export command of the program that wrote it, such as Safari", false},
    {0, "REDIS00", NULL, "a Redis RDB snapshot", "load its keys with 'brusio import'", false},
    {16, "\xed\xda\x0c\xed", NULL, "an etcd snapshot",
     "restore it in etcd, and import the output of: etcdctl get '' --prefix -w json", false},
};

static bool matches(const struct file_type *type, struct slice start)
{
    size_t length = strlen(type->magic);
    return start.length >= type->offset + length &&
           memcmp(start.bytes + type->offset, type->magic, length) == 0 &&
           (type->contains == NULL ||
            memmem(start.bytes, start.length, type->contains, strlen(type->contains)) != NULL);
}

// Appends `path`, quoted as one shell word and NUL-terminated. Writes the placeholder FILE instead
// if the path is "-", too long or unprintable.
static void append_path(struct buf *out, const char *path)
{
    struct slice text = slice_of_text(path);
    bool plain = true;
    for (size_t i = 0; i < text.length; i++)
        plain &= text_is_unreserved(text.bytes[i]) || text.bytes[i] == '/';
    buf_append_format(out, "%s%s", plain ? "" : "'", path[0] == '-' ? "./" : "");
    for (size_t i = 0; i < text.length; i++) {
        if (path[i] == '\'')
            buf_append_slice(out, slice_of_text("'\\'"));
        buf_append_u8(out, text.bytes[i]);
    }
    buf_append_slice(out, slice_of_text(plain ? "" : "'"));
    buf_append_u8(out, 0);
    if (out->overflown || strcmp(path, "-") == 0 || !text_is_clean(text, "", NULL, NULL)) {
        buf_clear(out);
        buf_append(out, "FILE", sizeof "FILE");
    }
}

static enum err describe(struct slice start, const char *path, const char *sql,
                         struct errmsg *problem)
{
    if (slice_begins(start, slice_of("SQLite format 3", sizeof "SQLite format 3")))
        return errmsg_set(problem, ERR_INVALID,
                          "the file is an SQLite database; convert it first: sqlite3 -header -csv "
                          "%s \"%s\" > converted.csv",
                          path, sql);
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (matches(&types[i], start))
            return errmsg_set(problem, ERR_INVALID, "the file is %s; %s%s%s", types[i].name,
                              types[i].advice, types[i].takes_path ? " " : "",
                              types[i].takes_path ? path : "");
    return ERR_OK;
}

enum err file_type_require_text(struct slice start, const char *charset, const char *path,
                                const char *sql, struct errmsg *problem)
{
    struct buf quoted;
    buf_init(&quoted, QUOTED_PATH_BYTES_MAX);
    append_path(&quoted, path);
    if (start.length > FILE_TYPE_START_BYTES)
        start.length = FILE_TYPE_START_BYTES;
    enum err error = describe(start, (const char *)quoted.bytes, sql, problem);
    buf_release(&quoted);
    // In UTF-16 and UTF-32, zero bytes are part of ordinary characters.
    bool is_utf8 = strcmp(transcode_take_mark(&start, charset), TRANSCODE_UTF8) == 0;
    if (error == ERR_OK && is_utf8 && start.length > 0 &&
        memchr(start.bytes, 0, start.length) != NULL)
        return errmsg_set(problem, ERR_INVALID,
                          "the file contains binary data; if it is text without a byte-order mark, "
                          "name the character set of the file, as in --charset utf-16le");
    return error;
}
