/* What the files anchors*.c share. */
#ifndef DRD_WHY_ANCHORS_PARTS_H
#define DRD_WHY_ANCHORS_PARTS_H

#include "why/anchors.h"

struct anchors {
    struct fact_anchor *item;
    size_t count;
    int only_node; /* -1: the process has none, or several */
    struct origins origins;
    struct graph_tap *tap; /* one for each byte of the origins, and then one for each origin */
    bool has_socket;
    struct message_bytes *message; /* Only a graph needs them, and they cost a pass over the run. */
    size_t messages;

    /* of anchors_steps.c */
    struct frame_owner *frame;
    struct step_span *span;
    size_t frames, spans;
};

void anchors_steps_find(struct anchors *a, const struct graph *g);

#endif
