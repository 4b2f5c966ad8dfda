// Reads any bytes as the manifest and as the commands of an append-only file. Every command must be
// one that a server can decode, and a file that is cut off must yield the commands before the cut.
#include "base/check.h"
#include "cli/keyfile/aof_manifest.h"
#include "cli/keyfile/aof_reader.h"
#include "redis_format/resp.h"

static void check_manifest(struct slice text)
{
    struct errmsg detail = {""};
    struct buf names;
    buf_init(&names, SIZE_MAX);
    enum err error = aof_manifest_parse(text, &names, &detail);
    CHECK(error == ERR_OK ? names.length > 0 : detail.text[0] != '\0');
    for (struct cursor in = cursor_of(buf_slice(&names)); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        CHECK(name.length > 0 && memchr(name.bytes, '/', name.length) == NULL);
    }
    buf_release(&names);
}

static void check_command(struct slice command)
{
    struct resp_item array = resp_next(&command);
    CHECK(array.type == RESP_ARRAY && array.count > 0);
    for (size_t i = 0; i < array.count; i++)
        CHECK(resp_next(&command).type == RESP_STRING);
    CHECK(command.length == 0);
}

static enum aof_state read_all(struct slice bytes, uint64_t *offset, uint64_t *complete)
{
    struct input input;
    struct aof_reader reader = {.input = &input};
    enum aof_state state;
    input_init_slice(&input, bytes);
    (void)aof_reader_recognizes(&input);
    for (struct slice command; (state = aof_reader_next(&reader, &command)) == AOF_OK;)
        check_command(command);
    CHECK(reader.complete <= reader.offset && reader.offset <= bytes.length);
    input_release(&input);
    *offset = reader.offset;
    *complete = reader.complete;
    return state;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    uint64_t valid = 0;
    uint64_t complete = 0;
    check_manifest(slice_of(bytes, length));
    (void)read_all(slice_of(bytes, length), &valid, &complete);
    if (valid == 0)
        return 0;
    uint64_t cut = valid - 1 - bytes[length - 1] % valid;
    uint64_t offset = 0;
    uint64_t complete_before_cut = 0;
    CHECK(read_all(slice_of(bytes, cut), &offset, &complete_before_cut) == AOF_END);
    CHECK(cut < complete ? complete_before_cut < complete : complete_before_cut == complete);
    return 0;
}
