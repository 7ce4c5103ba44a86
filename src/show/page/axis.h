/* A chart with time from left to right, as SVG. It shows a window of the run without JavaScript. Each element carries
 * its times, so that page/axis.js can move it when the reader zooms. */
#ifndef DRD_PAGE_AXIS_H
#define DRD_PAGE_AXIS_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define AXIS_MARK_RADIUS 10
#define AXIS_MARK_PITCH (2 * AXIS_MARK_RADIUS + 1)

/* The page has each chart in two sizes, and its style sheet shows the one that fits the window. */
struct axis_size {
    const char *class;
    int width;
    unsigned name_columns, steps;
    bool is_compact;
};

#define AXIS_SIZES 2
extern const struct axis_size axis_sizes[AXIS_SIZES];

/* Times are ns on the run's clock. */
struct axis {
    FILE *out;
    const struct axis_size *size;
    uint64_t begin, end; /* of the run */
    uint64_t from, to;   /* of the window in which the chart opens */
    int left, right, top, bottom;
};

/* Sets the window to this period with a margin, within the run. */
void axis_window(struct axis *a, uint64_t from, uint64_t to);
/* Takes `size`, `top` and `bottom`. `columns` is the length of the longest name of a lane. */
void axis_open(struct axis *a, size_t columns, const char *description);
void axis_close(const struct axis *a);
double axis_x(const struct axis *a, uint64_t time);

void axis_name(const struct axis *a, int y, const char *name);
/* `title` may be NULL. */
void axis_span(const struct axis *a, const char *class, uint64_t from, uint64_t to, int y, int height,
               const char *title);
/* Text that belongs to a period. Unless it is important, it is hidden where there is no room. */
void axis_label(const struct axis *a, const char *class, uint64_t from, uint64_t to, int y, const char *text,
                bool is_important);

struct axis_mark {
    const char *class;
    char sign[8];
    uint64_t time;
    const char *title;
};
/* The marks of one lane, by time. Marks that would overlap move apart. */
void axis_marks(const struct axis *a, int y, const struct axis_mark *mark, size_t count);

#endif
