/* Where a call can be written so that it runs when a line of a Go file does. The compiler gives one line to several
 * pieces of code, so a line can have several sites. */
#ifndef DRD_PATCH_GO_SITES_H
#define DRD_PATCH_GO_SITES_H

#include "syntax/go_tokens.h"

enum go_site_kind {
    SITE_BEFORE,   /* the statement that has the line; for a `case`, its switch or select */
    SITE_ELSE_IF,  /* between `else` and `if` */
    SITE_ENTRY,    /* in the function or function literal that begins on the line */
    SITE_STARTED,  /* in the goroutine of `go f(x)`, before it calls f */
    SITE_DEFERRED, /* before the call of `defer f(x)` runs */
    SITE_BODY,     /* at the start of the body of a loop or a `case` */
    SITE_ROUND,    /* at the end of the body of a loop */
    SITE_EXIT,     /* at the closing brace of a function, before its deferred calls */
    SITE_AFTER,    /* a simple statement, or an `if` without `else` */
    SITE_RETURN,   /* after a `return` has computed its results */
    SITE_KINDS
};

#define SITE_BIT(kind) (1u << (kind))

/* Indices of tokens. The call goes before `first`, or after it if that opens a body. */
struct go_site {
    size_t first;
    size_t last; /* of the statement: for SITE_ELSE_IF, SITE_STARTED, SITE_DEFERRED and SITE_AFTER */
};

struct go_sites {
    struct go_tokens tokens;
    unsigned line;
    unsigned kinds; /* the bits of those that the line has */
    struct go_site site[SITE_KINDS];
};

/* False: the line has no site. The text must outlive the result. Call go_sites_fini in any case. */
bool go_sites_find(struct go_sites *out, const char *text, unsigned line);
void go_sites_fini(struct go_sites *s);

#endif
