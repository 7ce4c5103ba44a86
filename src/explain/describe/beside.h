/* What the files of this folder say about their claims beside another subject. */
#ifndef DRD_DESCRIBE_BESIDE_H
#define DRD_DESCRIBE_BESIDE_H

#include "describe/describe.h"
#include "hang/hang.h"
#include "promise/loss.h"
#include "reasons/reason.h"
#include "states/states.h"

#define STALL_LINES 10 /* of a cause that are printed */

/* check.c: the failed check or the crash, which is the title if no cause is known. */
void diagnostic_add_failure(struct diagnostic *d, const struct explanation *x);
bool failure_has_message(const struct verdict *v); /* that is worth a line below a violation or a broken rule */
bool diagnostic_is_crash(const struct verdict *v); /* by a signal or a panic */
/* All sections of a command that failed or passed, in a run without a violation. */
void command_sections(struct doc *d, const struct explanation *x);
/* The rows of x->failure from this row on are details, which follow the timeline. */
size_t failure_details(const struct explanation *x);
const struct excerpt *failure_excerpt(const struct verdict *v, enum excerpt_role role, unsigned line); /* may be NULL */
/* `item` may be NULL. */
void check_summarize(struct summary *out, const struct conclusion *c, const struct run *run,
                     const struct failure_item *item, bool is_after_tests);
void summary_stop_at_item(struct summary *out, const struct run *run, const struct failure_item *item);

/* clue.c. With `follows_stalls`, the first function leaves out the clues that stall_sections has added. */
void clue_sections(struct doc *d, const struct explanation *x, bool follows_stalls);
void clues_json(const struct clues *all, struct json_writer *j); /* the key "clues" of an open object; accepts NULL */
void said_section(struct doc *d, const struct explanation *x);

/* deadlock.c and leak.c: see sections/waits.h. */
void deadlock_aside(struct diagnostic *d, const struct verdict *v);
void deadlock_sections(struct doc *d, struct explanation *x);
void leaked_section(struct doc *d, struct explanation *x, const struct hang *h);

/* death.c: its one line below another subject. It needs account.death. */
void death_aside(struct diagnostic *d, const struct verdict *v);

/* difference.c. The functions that take a verdict accept one without compared states. */
void states_headline(const struct states_difference *d, char *out, size_t size);
void difference_aside(struct diagnostic *d, const struct verdict *v); /* needs a difference */
void states_lead_section(struct doc *d, const struct verdict *v);
void states_checked_section(struct doc *d, const struct verdict *v);
void states_json(const struct verdict *v, struct json_writer *j);
void states_verdict_json(const struct verdict *v, struct json_writer *j); /* the members that every violation has */
void difference_summarize(struct summary *out, const struct states_difference *d);

/* healthy.c: VERDICT for a run without a violation. */
void verdict_section(struct doc *d, const struct explanation *x, enum doc_style style);
void passed_sections(struct doc *d, const struct explanation *x);
/* The run has a stall or a clue, and no sign that Raft's safety is at stake. */
bool safety_is_aside(const struct explanation *x);
bool verdict_passed_without_raft(const struct verdict *v);

/* loss.c. These need a promise. */
bool diagnostic_loss_title(const struct verdict *v, char *out, size_t size); /* False: Raft does not explain it. */
void diagnostic_add_write(struct diagnostic *d, const struct verdict *v);    /* and the read that missed it */
void copies_section(struct doc *d, const struct loss *l);                    /* accepts NULL */

/* operation.c: the impossible operation, and those that bear on it. It needs verdict.checked. */
void operation_rows_add(struct diagnostic *d, const struct verdict *v);

/* promise.c: the key "promise" of an open object. Accepts NULL for both. */
void promise_json(const struct promise *p, const struct diagnostic *d, struct json_writer *j);
void promise_leads_section(struct doc *d, const struct promise *p); /* those without a link; accepts NULL */

/* race.c */
void race_section(struct doc *d, const struct account *a);
void account_race_json(const struct account *a, struct json_writer *j); /* the key "race" of an open object */

/* reruns.c: the pause that exposes a cause which another claim has named. */
void diagnostic_add_pause(struct diagnostic *d, const struct verdict *v);
/* Delays and reruns that showed no cause. */
void diagnostic_add_delays(struct diagnostic *d, const struct verdict *v);

/* rule.c: sets the title, the cause, its reference and the stop. */
void break_summarize(struct summary *out, const struct verdict *v, const struct raft_break *b);
void rule_aside(struct diagnostic *d, const struct verdict *v); /* its one line below another subject */
void summary_stop_at(struct summary *out, const struct verdict *v, const struct raft_witness *w); /* accepts NULL */

/* stall.c. The functions that take stalls accept NULL. */
const char *stall_title(const struct stall *s); /* the same for all runs with this stall */
/* Clues under CAUSE or POSSIBLE join a stall that has the same heading. `clues` may be NULL. */
void stall_sections(struct doc *d, const struct verdict *v, const struct clues *clues);
const struct stall *stalls_under(const struct stalls *all, enum section section); /* that stall, or NULL */
void reason_rows(struct doc *d, const struct verdict *v, const struct reasons *all, size_t most);
void diagnostic_add_outage(struct diagnostic *d,
                           const struct verdict *v);               /* beside a violation or a crash as the title */
void stalls_json(const struct stalls *all, struct json_writer *j); /* the key "stalls" of an open object */

/* thread.c: a line for each thread that an exception has ended, unless that is the subject. */
void threads_aside(struct diagnostic *d, const struct verdict *v);

/* violation.c */
void violation_aside(struct diagnostic *d, const struct verdict *v); /* its one line below another subject */
/* These two are for v->possible. */
void possible_aside(struct diagnostic *d, const struct verdict *v);
void possible_sections(struct doc *d, const struct verdict *v);
void violation_summarize(struct summary *out, const struct verdict *v);

/* crash.c */
void crash_site_summarize(struct summary *out, const struct conclusion *c, const struct run *run);

#endif
