#include "base/nearest.h"

#include <stdint.h>

static size_t smaller_distance(size_t a, size_t b)
{
    return a < b ? a : b;
}

// Returns the optimal string alignment distance (the restricted Damerau-Levenshtein distance).
static size_t edit_distance(struct slice word, struct slice name)
{
    size_t rows[3][NEAREST_BYTES_MAX + 1];
    for (size_t j = 0; j <= name.length; j++)
        rows[0][j] = j;
    for (size_t i = 1; i <= word.length; i++) {
        size_t *row = rows[i % 3];
        const size_t *above = rows[(i - 1) % 3];
        const size_t *two_above = rows[(i + 1) % 3];
        row[0] = i;
        for (size_t j = 1; j <= name.length; j++) {
            bool same = word.bytes[i - 1] == name.bytes[j - 1];
            row[j] = smaller_distance(above[j - 1] + (same ? 0 : 1),
                                      smaller_distance(above[j], row[j - 1]) + 1);
            if (i > 1 && j > 1 && word.bytes[i - 1] == name.bytes[j - 2] &&
                word.bytes[i - 2] == name.bytes[j - 1])
                row[j] = smaller_distance(row[j], two_above[j - 2] + 1);
        }
    }
    return rows[word.length % 3][name.length];
}

void nearest_offer(struct nearest *nearest, const char *name)
{
    struct slice text = slice_of_text(name);
    if (text.length > NEAREST_BYTES_MAX || nearest->word.length > NEAREST_BYTES_MAX)
        return;
    size_t distance = edit_distance(nearest->word, text);
    if (distance < nearest->slips) {
        nearest->slips = distance;
        nearest->name = name;
    }
}
