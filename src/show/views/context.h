/* What a command passes to the code that prints for it. */
#ifndef DRD_VIEWS_CONTEXT_H
#define DRD_VIEWS_CONTEXT_H

#include <stdbool.h>

#include "util/error.h"

struct verdict_style;

struct cmd_context {
    const struct drd_command *command;
    int argc;    /* the words after options and "--" */
    char **argv; /* NULL after the last one */
    int dashed;  /* how many of them came after "--" */
    bool json;
    bool color; /* stdout wants colour */
    struct drd_error error;
};

/* The colours of what goes to stdout. */
struct verdict_style cmd_style(const struct cmd_context *c);

/* "drd: warning: ..." on stderr. */
void cmd_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));
void cmd_warn_text(const char *text); /* These two are callbacks. */
void cmd_warn_line(void *unused, const char *line);

#endif
