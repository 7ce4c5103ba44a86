/* The words for the kind of a result. */
#ifndef DRD_TRIAGE_KIND_TITLE_H
#define DRD_TRIAGE_KIND_TITLE_H

#include "triage/triage.h"

#define TRIAGE_AUTOPSY_TITLE "problem found"

/* Every problem of an autopsy has the kind TRIAGE_VIOLATION, although a crash loop violates no property of Raft. */
static inline const char *triage_kind_title(const struct triage_result *r)
{
    return r->is_autopsy ? TRIAGE_AUTOPSY_TITLE : triage_kinds[r->kind].title;
}

#endif
