/* What a fact says, in the words of the Raft paper: the one place that knows them, for terminal, page, exports and
 * diff. */
#ifndef DRD_PROTOCOL_FACT_WORDS_H
#define DRD_PROTOCOL_FACT_WORDS_H

#include "protocol/protocol.h"
#include "util/sentence.h"

enum fact_length {
    FACT_LABEL, /* for an arrow, where there is room for a few letters: "vote granted t3" */
    FACT_LINE,  /* for a row that says by itself who, and to whom: "vote granted, term 3" */
    FACT_FULL,  /* all but the subject, and how it is known: "sends RequestVoteResult to n2 of term 3: granted",
                   "currentTerm is 3, written" */
};

/* Behind what `out` says already. `peer` is how to call fact_peer(f). Only messages have labels: of other facts the
 * line stands for it. */
void fact_say(const struct raft_fact *f, const char *peer, enum fact_length length, struct sentence *out);

/* What stands in a log, as people recognise it: "x=A" in quotes, a no-op, a configuration, entry 5bb1a29c. Returns
 * `out`. */
char *entry_words(char type, const char *text, uint64_t digest, char *out, size_t size);

/* The id of the other node in it: whom a message is for or from, who got the vote, from whom a fault parted it; ""
 * none. */
const char *fact_peer(const struct raft_fact *f);

#endif
