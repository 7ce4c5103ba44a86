/* Whether recorded events link trouble in the cluster to the test's failure. Without a link, the trouble is only a
 * possible cause. See docs/stalls.md. */
#ifndef DRD_STALL_LINK_H
#define DRD_STALL_LINK_H

#include <stdbool.h>
#include <stdint.h>

struct conclusion;
struct run;
struct stall;
struct store;

#define LINKS_FACT "stall_links" /* It holds only ids. */

enum link_kind {
    LINK_NONE,
    LINK_ITSELF,  /* No test failed: the trouble is what DRD reports. */
    LINK_TIMEOUT, /* The command ran out of time in the stall. */
    LINK_REQUEST, /* The test's last request got no answer, or an error. */
    LINK_WAIT,    /* The test waited in the stall, and gave up. */
    LINK_MESSAGE, /* The error message reports a change of leader, and the leader was lost. */
    LINK_REPEAT,  /* Nodes in the test's own process were repeating a refused request when it failed. */
    LINK_EXIT,    /* The command gave no message, and exited in a long stall that it had not injected. */
};

enum link_kind link_of_stall(struct conclusion *c, const struct run *run, const struct stall *s);
/* The same for a node that was held up from this time until the failure. */
enum link_kind link_of_node(struct conclusion *c, const struct run *run, const char *node, uint64_t from);

/* Finds the broken rule whose effect a node was handling when it crashed. */
void link_crash(struct conclusion *c);

/* Whether a message says that somebody waited in vain. */
bool link_reports_wait(const char *message);

/* Stores the links of the stalls in the run. A redacted copy lacks the messages and requests that show them. */
void links_store(const struct conclusion *c, struct store *s);

const char *link_id(enum link_kind link);          /* "request"; NULL for LINK_NONE and LINK_ITSELF */
const char *link_description(enum link_kind link); /* "the test's last request failed during the stall"; likewise */

#endif
