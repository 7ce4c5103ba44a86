/* Each kind of claim has one file in this folder, with what DRD says about it in every format. No file here chooses
 * what a run is about. */
#ifndef DRD_DESCRIBE_DESCRIBE_H
#define DRD_DESCRIBE_DESCRIBE_H

#include "screen/diagnostic.h"
#include "sections/explanation.h"
#include "verdict/conclusion.h"

/* A failure in a few lines, for drd triage and drd ls. Each text may be "". */
struct summary {
    const char *word; /* the verdict in a word or two */
    char title[256];  /* the same for all runs with this fingerprint */
    char story[520];  /* the same for this run, with its nodes and indexes */
    char cause[400];
    char reference[128];      /* "T07, Figure 2, Leaders" */
    char node[64], event[96]; /* where a replay stops */
};

struct describer {
    /* For a claim that can be the cause. `screen` sets the title, and adds places and notes. */
    void (*screen)(struct diagnostic *d, const struct explanation *x, const struct claim *claim);
    bool fills_screen;    /* The screen says nothing more about the failure. */
    bool may_need_delays; /* Delays and reruns that showed no cause are named beside it. */

    /* For a claim that can be the failure. Only `summary` is required. */
    void (*summary)(struct summary *out, const struct conclusion *c, const struct run *run);
    /* Adds the failure below its cause, or as the title (default: diagnostic_add_failure). */
    void (*failure)(struct diagnostic *d, const struct explanation *x);
    /* What follows the first screen (default: command_sections). */
    void (*sections)(struct doc *d, const struct explanation *x);
    /* The title of a run without a first screen (default: that of a healthy run). */
    void (*title)(const struct verdict *v, char out[DIAGNOSTIC_TEXT]);
    const char *badge; /* on the page (default: "Failed") */
};

#define CLAIM(name, file) extern const struct describer file##_describer;
#include "verdict/claims.def"
#undef CLAIM

const struct describer *describer_of(enum claim_kind kind);

#endif
