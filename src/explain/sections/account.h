/* The sections about a command that failed. JSON's "failure.text" has the same rows. */
#ifndef DRD_SECTIONS_ACCOUNT_H
#define DRD_SECTIONS_ACCOUNT_H

#include "account/diagnosis.h"
#include "account/key_events.h"
#include "sections/explanation.h"
#include "verdict/conclusion.h"

/* failed.c: the first row of FAILED; "" if nothing failed. Accepts NULL. */
void account_title(const struct account *a, char *out, size_t size);
void failed_section(struct doc *d, const struct account *a, const struct run *run);

/* account.c */
void failure_source_section(struct doc *d, const struct account *a);
void panics_section(struct doc *d, const struct account *a, const struct run *run);
void holds_section(struct doc *d, const struct account *a);
void asked_section(struct doc *d, const struct account *a);
void passing_section(struct doc *d, const struct account *a);
void timeline_section(struct doc *d, const struct key_events *k);
/* If this machine cannot replay the run, adds the reason and returns true. */
bool obstacle_row(struct doc *d, const struct explanation *x);
/* Adds a row with the command that stops a debugger at an event, or with the reason why it cannot work. */
void replay_row(struct doc *d, const struct explanation *x, const char *event);

/* files.c */
void files_section(struct doc *d, const struct account *a, const struct run *run);

/* diagnosis.c: these add to x->failure. The first function reports the cause, and the second continues the delays. */
void diagnosis_tell_cause(struct explanation *x, const struct diagnosis *d);
void diagnosis_tell_delays(struct explanation *x, const struct diagnosis *d);
/* Asks for the excerpts that these two show. */
void diagnosis_want_excerpts(const struct diagnosis *d, struct excerpts *all);

#endif
