/* The comparison of the nodes' data (src/inspect/states) as a part of the conclusion. With --states a difference is the
 * verdict. After a failure it is a lead, which changes neither the fingerprint nor the exit code: healthy programs have
 * differences too. */
#ifndef DRD_CONCLUDE_STATES_H
#define DRD_CONCLUDE_STATES_H

#include "states/states.h"
#include "verdict/claim.h"
#include "verdict/conclusion.h"

struct compared_states {
    struct states_report *report;
    const struct states_difference *shown[STATES_KINDS_MOST]; /* those that are not known */
    size_t count;
    const struct excerpt *excerpt; /* the line of the first one's cause; may be NULL */
    bool is_verdict;
    bool is_asked; /* by --states */
};

/* Kinds of difference for which `is_known` is true are then only counted. The fingerprint has the form "4:1a2b3c-T24".
 */
void states_silence(bool (*is_known)(const void *context, const char *fingerprint), const void *context);

/* For --states. Sets c->verdict.states, and may replace the kind and the fingerprint of the conclusion. With
 * `explains`, replays also look for the line of a difference. */
void states_conclude(struct conclusion *c, const struct run *run, bool explains);
/* Without --states, a failed run gets the comparison as a lead, which adds only c->verdict.states and gaps. Any other
 * run gets the advice to ask for it. */
void states_lead_add(struct conclusion *c, const struct run *run);
/* Whether that would take replays. */
bool states_lead_is_due(const struct conclusion *c, const struct run *run);
void states_free(struct compared_states *s); /* accepts NULL */
bool states_are_verdict(const struct verdict *v);
void states_fingerprint(const struct states_difference *d, struct verdict_fingerprint *out);

enum claim_evidence states_evidence(const struct states_difference *d); /* of its first cause */
/* The side whose event a replay should stop at. */
const struct states_side *states_culprit(const struct states_difference *d);

#endif
