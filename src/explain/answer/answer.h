/* Puts a conclusion into words: a first screen and a document for people, and JSON for programs. */
#ifndef DRD_ANSWER_ANSWER_H
#define DRD_ANSWER_ANSWER_H

#include "conclude/conclude.h"
#include "doc/draw.h"
#include "screen/diagnostic.h"
#include "sections/explanation.h"

/* Calls conclusion_read, compares the nodes' data, and reads the source lines that the explanation shows. The purpose
 * is FOR_ACCOUNT or more. False: the run is damaged, and nothing needs to be closed. Otherwise the caller closes `x`,
 * and then `c`. */
bool explanation_read(struct explanation *x, struct conclusion *c, const struct run *run,
                      const struct conclusion_request *request, struct drd_error *e);
/* The same, but a comparison for which states_lead_is_due is left to explanation_add_lead. That changes neither the
 * failure nor its cause. */
bool explanation_read_first(struct explanation *x, struct conclusion *c, const struct run *run,
                            const struct conclusion_request *request, struct drd_error *e);
void explanation_add_lead(struct conclusion *c, const struct run *run);
void explanation_fini(struct explanation *x);

/* first_screen.c. `replays` says whether the run can be repeated. The result fits the screen. False: the run has
 * nothing to report, and `d` has only a title. */
bool diagnostic_make(struct diagnostic *d, const struct explanation *x, bool replays);
/* What explanation_add_lead has found, for the place below a first screen that is already printed. `was_cut_short`
 * says whether that screen reports a limit. False: it has found nothing. */
bool diagnostic_make_addition(struct diagnostic *d, const struct explanation *x, bool replays, bool was_cut_short);
/* As diagnostic_make, for a run that is not open. It reads the run as `drd explain` does. False: the run has
 * nothing to report, or cannot be read. `d` is then empty. */
bool diagnostic_read(struct diagnostic *d, const char *path, const char *name);

/* The parts of a first screen that outcome_text.c shares. `probes_matter` says whether the answer rests on what they
 * read.
 */
void diagnostic_add_probes(struct diagnostic *d, const struct verdict *v, const char *name, bool probes_matter);
void diagnostic_add_asides(struct diagnostic *d, const struct verdict *v);

/* outcome_text.c: on a terminal, a few lines replace the verdict's sections if nothing failed. A warning's first screen
 * has the next step already. */
bool outcome_is_short(const struct explanation *x);
void outcome_print(const struct explanation *x, bool is_below_warning, const struct verdict_style *style, FILE *out);

/* document.c: all sections. They do not repeat the source lines of `screen`, which may be NULL. */
struct doc explanation_document(const struct explanation *x, const struct diagnostic *screen);
void missing_sections(struct doc *d, const struct verdict *v); /* one for each node that was not recorded */
/* Prints the sections. The caller has printed the first screen, if there is one. With `is_brief`, only the chain and
 * the proof follow a first screen, and only warnings follow the outcome of a run in which nothing failed. */
void explanation_print(const struct explanation *x, const struct diagnostic *screen, bool is_brief,
                       const struct verdict_style *style, FILE *out);

/* docs/schemas/explain.schema.json. `d` may be NULL. */
void explanation_json(const struct explanation *x, const struct diagnostic *d, struct json_writer *j);
void account_json(const struct explanation *x, struct json_writer *j); /* its "failure": an object, or null */

#endif
