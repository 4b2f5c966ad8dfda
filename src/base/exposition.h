// Writes metrics in the Prometheus text exposition format, version 0.0.4.
//
// The output is well-formed if the caller begins each metric family once and writes all of its
// samples before it begins the next one. Label values may be any text; they are escaped.
#ifndef BRUSIO_BASE_EXPOSITION_H
#define BRUSIO_BASE_EXPOSITION_H

#include "base/buf.h"

#define EXPOSITION_TYPE "text/plain; version=0.0.4; charset=utf-8"

enum exposition_kind {
    EXPOSITION_COUNTER, // never decreases; its name ends in _total
    EXPOSITION_GAUGE,
    EXPOSITION_HISTOGRAM
};

struct exposition_label {
    const char *name;
    const char *value;
};

struct exposition {
    struct buf *out;
    const char *name; // name of the metric family
};

void exposition_begin(struct exposition *family, struct buf *out, const char *name,
                      enum exposition_kind kind, const char *help);
void exposition_value(const struct exposition *family, const struct exposition_label *labels,
                      size_t label_count, double number);

// Writes a metric family that has one sample and no labels.
void exposition_add(struct buf *out, const char *name, enum exposition_kind kind, const char *help,
                    double number);

struct exposition_histogram {
    const double *bounds; // upper bounds of the histogram buckets, ascending
    size_t bound_count;
    // Observations per bucket, not cumulative. An extra last element counts those above all bounds.
    const uint64_t *counts;
    double sum;
};
void exposition_distribution(const struct exposition *family, const struct exposition_label *label,
                             const struct exposition_histogram *histogram);

#endif
