/* A script that compares the nodes' answers has no line that DRD can follow. The answers themselves show which node
 * differs, and in which word. */
#ifndef DRD_QUESTION_ODD_ANSWER_H
#define DRD_QUESTION_ODD_ANSWER_H

#include "store/store.h"
#include "why/links.h"

#define ODD_TEXT 48

struct odd_answer {
    struct byte_origin byte; /* in the word that differs */
    const char *node, *other_node;
    char text[ODD_TEXT], other_text[ODD_TEXT]; /* around that word; they may hold any character */
};

struct odd_search {
    const struct run *run;
    uint64_t until;      /* the time of the failure; 0: the end of the run */
    const char *message; /* of the failure; may be "" */
};

/* Compares the servers' last answers to one request. That request must be the clients' last, unless the message quotes
 * the word that differs. */
bool odd_answer_find(const struct odd_search *search, struct odd_answer *out);

#endif
