/* The exits of nodes that nobody asked for, grouped by how they ended and by the template of their message. */
#ifndef DRD_ACCOUNT_EXIT_GROUPS_H
#define DRD_ACCOUNT_EXIT_GROUPS_H

#include "incident/exits.h"
#include "protocol/protocol.h"
#include "reasons/incident_words.h"

#define EXIT_GROUPS_MOST 16
#define EXIT_GROUPS_SHOWN 3

struct account;
struct conclusion;
struct run;
struct json_writer;

struct exit_group {
    const struct node_exit *first, *last;
    size_t count;
    const char *node[INCIDENT_GROUP];
    size_t nodes;
    uint64_t key;

    const struct node_exit *reader; /* the first exit that may be about its file; NULL: there is none */
    size_t readers;                 /* exits with a file of that name */

    /* The entries that the node learned were committed just before each of `appliers` exits. */
    size_t appliers; /* 0: there are none */
    uint64_t first_index, last_index;
    struct raft_entry entry; /* at last_index; its index is 0 if it was not seen */
    struct flow_at learned;  /* by the first of them */
};

struct exit_groups {
    struct exit_group item[EXIT_GROUPS_MOST]; /* by their first exit; the last one is the latest if there are more */
    size_t count;
    size_t exits;   /* also those of groups that did not fit */
    uint64_t begin; /* ns: the start of the run */
};

/* Only exits like that of `only` count, unless it is NULL. The caller frees the result. */
struct exit_groups *exit_groups_find(const struct account *a, const struct run *run, const struct store_process *only);
/* The first groups and the latest one are shown. */
bool exit_group_is_shown(const struct exit_groups *all, const struct exit_group *g);
bool exit_groups_have(const struct exit_groups *all, const struct store_process *p); /* an exit of its node */

/* exit_words.c */
void exit_message_text(const struct node_exit *x, char *out, size_t size);
/* What comes before that message. A node that ran on for a second may have had another reason to exit. */
const char *exit_message_joint(const struct node_exit *x);
/* "n1 and n2 exited 3 times with status 1, from 2.0 s to 5.1 s" */
void exit_group_text(const struct exit_groups *all, const struct exit_group *g, char *out, size_t size);
void exit_loop_text(const struct exit_group *g, char *out, size_t size); /* for a title; with the message */
void exit_file_text(const struct exit_groups *all, const struct exit_group *g, char *out, size_t size);
void exit_entry_text(const struct exit_group *g, char *out, size_t size);
void exit_groups_json(const struct exit_groups *all, const struct run *run, struct json_writer *j);

#endif
