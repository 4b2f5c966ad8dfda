#include "base/csv.h"

#include "testing.h"

// Renders the rows as "LINE:cell|cell " and ends with "!LINE" after an error.
static void render(struct csv *csv, struct buf *out)
{
    while (csv_next(csv)) {
        buf_append_format(out, "%zu:", csv->row_line);
        for (size_t i = 0; i < csv->cell_count; i++) {
            buf_append_slice(out, csv->cells[i]);
            buf_append_u8(out, i + 1 < csv->cell_count ? '|' : ' ');
        }
    }
    if (csv->error != ERR_OK)
        buf_append_format(out, "!%zu", csv->row_line);
    buf_append_u8(out, 0);
    csv_release(csv);
}

TEST(test_csv__splits_rows_or_reports_the_line)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"a,b\r\nc,\rd\n\ne", "1:a|b 2:c| 3:d 4: 5:e "},
        {"\"a,\"\"\r\nb\", \"c\" \nd", "1:a,\"\r\nb|c 3:d "},
        {"5\" tall,\"Heroes\" and others", "1:5\" tall|\"Heroes\" and others "},
        {"a,1\nb,\"open\nc,3\n", "1:a|1 !2"},
        {"a,\"open\nb,\"closed\"\n", "!1"},
        {"\"'=1\",''-2,'a", "1:=1|'-2|'a "},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct csv csv;
        struct buf out;
        buf_init(&out, 256);
        csv_init(&csv, slice_of_text(cases[i][0]), ',');
        render(&csv, &out);
        assert_string_equal(out.bytes, cases[i][1]);
        buf_release(&out);
    }
}

// The rows have an odd length, so chunk boundaries fall on every position within a row.
TEST(test_csv__streams_utf16_across_chunks)
{
    enum { ROWS = 200000 };
    static const char row[] = "\"\0\x3d\xd8\0\xde\"\0\"\0\"\0,\0\r\0\n\0";
    struct buf file;
    struct input input;
    struct csv csv;
    buf_init(&file, SIZE_MAX);
    buf_append(&file, "\xff\xfe", 2);
    for (size_t i = 0; i < ROWS; i++)
        buf_append(&file, row, sizeof row - 1);
    buf_append_u8(&file, 'x'); // half a character
    FILE *stream = fmemopen(file.bytes, file.length, "r");
    input_init(&input, stream);
    input_decode_text(&input, TRANSCODE_UTF8);
    csv_init_input(&csv, &input, ',');
    while (csv_next(&csv))
        assert_true(csv.cell_count == 2 &&
                    slice_equal(csv.cells[0], slice_of_text("\xf0\x9f\x98\x80\"")));
    assert_int_equal(csv.row_line, ROWS);
    assert_int_equal(csv.error, ERR_INVALID);
    assert_true(input.buffer.capacity <= 256 << 10);
    csv_release(&csv);
    input_release(&input);
    fclose(stream);
    buf_release(&file);
}

TEST(test_csv__stops_reading_at_the_row_limit)
{
    struct input input;
    struct csv csv;
    FILE *stream = fopen("/dev/zero", "re");
    input_init(&input, stream);
    csv_init_input(&csv, &input, ',');
    assert_false(csv_next(&csv));
    assert_int_equal(csv.error, ERR_TOO_LARGE);
    assert_true(input.bytes_read < CSV_ROW_BYTES_MAX + (1 << 20));
    csv_release(&csv);
    input_release(&input);
    fclose(stream);
}
