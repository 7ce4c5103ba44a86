/* A Go file that sleeps at a line. No line changes its number, so the test's messages name the same lines as before. */
#ifndef DRD_PATCH_GO_EDIT_H
#define DRD_PATCH_GO_EDIT_H

#include <stdint.h>

#include "patch/go_sites.h"

struct variant {
    unsigned kinds;       /* of the sites, which count their visits together */
    uint32_t first, last; /* the visits that sleep, from 1 */
    uint32_t ms;
};

/* These return a text, to be freed. */
char *go_edit_exact(const struct go_sites *s, const struct variant *v);
/* One build for all variants at sites of these kinds. It reads the variant from the environment. */
char *go_edit_open(const struct go_sites *s, unsigned kinds);
char *go_edit_setting(const struct variant *v); /* NAME=value, for that build */

#endif
