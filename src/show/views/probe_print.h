/* The rows of drd probe, merged into causal order, as text, JSON lines or CSV. */
#ifndef DRD_VIEWS_PROBE_PRINT_H
#define DRD_VIEWS_PROBE_PRINT_H

#include "probe/rows.h"
#include "views/run_view.h"

/* One end of the range: an event, or else a time. */
struct probe_bound {
    uint32_t process; /* 0: it is a time */
    uint64_t sequence, time;
};

/* Sets the range of events of each process that lies between the bounds. */
bool probe_range(const struct run_view *v, struct probe_bound from, struct probe_bound to, uint64_t *first,
                 uint64_t *end, struct drd_error *e);

enum probe_format { PROBE_TEXT, PROBE_JSON, PROBE_CSV };

struct probe_printing {
    const struct run_view *view;
    const struct rows_request *request;
    const struct rows *rows; /* of each process */
    enum probe_format format;
    bool color;
    size_t printed;
    bool is_cut;
};
bool probe_print(struct probe_printing *p, struct drd_error *e);

#endif
