/* What the files that look for clues share. */
#ifndef DRD_CLUES_CLUE_SEARCH_H
#define DRD_CLUES_CLUE_SEARCH_H

#include "clues/clues.h"
#include "incident/incident.h"
#include "verdict/conclusion.h"

#define CLUE_NODES 64

struct clue_search {
    struct conclusion *conclusion;
    const struct incidents *incidents;
    const struct incident_server *node[CLUE_NODES]; /* the latest life of each server */
    size_t nodes;
    bool has_no_test; /* the run is merged or live, or its servers were stopped */
    uint64_t onset; /* ns: when the complaints began that last to the end; 0: there are none. clues_add_said sets it */
    struct clues *out;
};

/* Whether the cause of a stall reports this incident, or has this text or its beginning. */
bool clue_is_in_stall(const struct clue_search *s, const struct incident *i, const char *text);
/* The stall that has a link to the failure, or NULL. */
const struct stall *clue_linked_stall(const struct clue_search *s);
bool clue_are_peers(const struct incident_server *a, const struct incident_server *b); /* they run one program */
/* The next "host:port" in a text, from *text on. False: there is none. */
bool clue_next_address(const char **text, char out[FLOW_ADDRESS_MAX]);
/* The socket that listened on the address, as a process sees it. NULL: there was none. */
const struct incident *clue_address_owner(const struct clue_search *s, const struct store_process *viewer,
                                          const char *address);

void clues_add_slow(struct conclusion *c, const struct run *run, struct clues *out);
void clues_add_test_said(const struct clue_search *s); /* for a test with all nodes inside it */
void clues_add_said(struct clue_search *s);
void clues_add_crash(const struct clue_search *s, const struct run *run);
void clues_add_likely(const struct clue_search *s, const struct run *run);
void clues_add_addresses(const struct clue_search *s);

#endif
