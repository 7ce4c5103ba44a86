/* Procfiles as foreman reads them: lines "name: command", "#" comments, blank lines. */
#ifndef DRD_RECORD_PROCFILE_H
#define DRD_RECORD_PROCFILE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "util/error.h"

struct recorder_node {
    char *name, *command;
    long port; /* its $PORT; 0: the variable stays as it is */
};

struct node_list {
    struct recorder_node *item;
    size_t count;
};

void node_list_fini(struct node_list *l);
/* Add NAME=CMD or "name: command", by `separator`. */
bool node_list_add(struct node_list *l, const char *text, char separator, struct drd_error *e);
/* For --procfile: adds the nodes with their ports, and exports .env as dotenv_export does. */
bool procfile_read(struct node_list *l, const char *path, void (*warn)(const char *text), struct drd_error *e);

#define PROCFILE_NODES 16 /* lines of a service, at most */
#define PROCFILE_RELEASE "release" /* This line is no node. It runs once, after the others have started. */

/* The Procfile of a service. Call node_list_fini for its lines in any case. */
struct procfile {
    struct node_list lines;
    char directory[PATH_MAX]; /* in which they run */
};

/* Skips lines of another form, as foreman does. `warn` may be NULL. */
bool procfile_open(struct procfile *p, const char *path, void (*warn)(const char *text), struct drd_error *e);
long procfile_port(const struct procfile *p, const struct recorder_node *line); /* its $PORT */
/* Whether the text begins with a build tool that runs a program, or with `any` also with one that only compiles. */
bool command_builds(const char *command, bool any);
/* Sets the variables of the directory's .env. The last value of a name counts, also over that of the environment.
 * `warn` hears of the variables that had another value. */
bool dotenv_export(const char *directory, void (*warn)(const char *text), struct drd_error *e);

#endif
