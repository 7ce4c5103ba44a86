/* A run of traces/, open and judged as every command judges it. */
#ifndef DRD_TESTS_JUDGED_H
#define DRD_TESTS_JUDGED_H

#include "conclude/conclude.h"

struct judged {
    const struct run *run;
    struct conclusion conclusion;
};

void judged_open(struct judged *j, const char *path, enum store_mode mode);
void judged_close(struct judged *j);

#endif
