/* Sentences about incidents, in the present tense: "the test kills n3 (SIGKILL)". They hold text of the recorded
 * program, so print them with text_plain. */
#ifndef DRD_REASONS_INCIDENT_WORDS_H
#define DRD_REASONS_INCIDENT_WORDS_H

#include "incident/incident.h"

#define INCIDENT_WORDS 400
#define INCIDENT_GROUP 16 /* incidents that one sentence can cover */

void incident_words(const struct incident *i, char *out, size_t size);
/* One sentence for incidents of the same shape on several nodes: "n1, n2 and n3 restart". */
void incident_group_words(const struct incident *const *group, size_t count, char *out, size_t size);

/* "n1" for a server, "the test" for the command and its shells, else the program: "rm". */
const char *incident_actor(const struct store_process *p, bool is_server);
/* The end of a long path, which tells the files of a run apart: ".../n1/member/wal". Returns `out`. */
char *incident_path(const char *path, char *out, size_t size);
/* Of FAULT_OPERATE: "the replacement of n2". Returns `out`. */
char *action_words(const struct fault *step, char out[INCIDENT_WORDS]);
/* "0.25 s", "4.0 s", "128 s". Returns `out`. */
char *incident_seconds(uint64_t ns, char *out, size_t size);
/* The state in which a fault, a pause or an end leaves the node: "partitioned from n2", "paused", "down". */
void incident_state_words(const struct incident *i, const char *node, char *out, size_t size);

#endif
