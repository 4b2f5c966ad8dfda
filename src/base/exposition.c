#include "base/exposition.h"

#include <stdio.h>

void exposition_begin(struct exposition *family, struct buf *out, const char *name,
                      enum exposition_kind kind, const char *help)
{
    static const char *const kinds[] = {
        [EXPOSITION_COUNTER] = "counter",
        [EXPOSITION_GAUGE] = "gauge",
        [EXPOSITION_HISTOGRAM] = "histogram",
    };
    *family = (struct exposition){.out = out, .name = name};
    buf_append_format(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, kinds[kind]);
}

static void append_label(struct buf *out, const struct exposition_label *label)
{
    buf_append_format(out, "%s=\"", label->name);
    for (const char *at = label->value; *at != '\0'; at++) {
        if (*at == '\n')
            buf_append(out, "\\n", 2);
        else if (*at == '"' || *at == '\\')
            buf_append_format(out, "\\%c", *at);
        else
            buf_append(out, at, 1);
    }
    buf_append(out, "\"", 1);
}

// Writes one sample. `suffix` is appended to the metric family's name. `bound` is the value of the
// "le" label, or NULL to omit that label.
static void append_line(const struct exposition *family, const char *suffix,
                        const struct exposition_label *labels, size_t label_count,
                        const char *bound, double number)
{
    struct buf *out = family->out;
    const char *before = "{";
    buf_append_format(out, "%s%s", family->name, suffix);
    for (size_t i = 0; i < label_count; i++) {
        buf_append_format(out, "%s", before);
        append_label(out, &labels[i]);
        before = ",";
    }
    if (bound != NULL) {
        buf_append_format(out, "%sle=\"%s\"", before, bound);
        before = ",";
    }
    buf_append_format(out, "%s %.17g\n", before[0] == ',' ? "}" : "", number);
}

void exposition_value(const struct exposition *family, const struct exposition_label *labels,
                      size_t label_count, double number)
{
    append_line(family, "", labels, label_count, NULL, number);
}

void exposition_add(struct buf *out, const char *name, enum exposition_kind kind, const char *help,
                    double number)
{
    struct exposition family;
    exposition_begin(&family, out, name, kind, help);
    exposition_value(&family, NULL, 0, number);
}

void exposition_distribution(const struct exposition *family, const struct exposition_label *label,
                             const struct exposition_histogram *histogram)
{
    uint64_t count = 0;
    char bound[32];
    for (size_t i = 0; i < histogram->bound_count; i++) {
        count += histogram->counts[i];
        snprintf(bound, sizeof bound, "%g", histogram->bounds[i]);
        append_line(family, "_bucket", label, 1, bound, (double)count);
    }
    count += histogram->counts[histogram->bound_count];
    append_line(family, "_bucket", label, 1, "+Inf", (double)count);
    append_line(family, "_sum", label, 1, NULL, histogram->sum);
    append_line(family, "_count", label, 1, NULL, (double)count);
}
