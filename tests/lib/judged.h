/* A run of traces/, open and judged as every command judges it. */
#ifndef DRD_TESTS_JUDGED_H
#define DRD_TESTS_JUDGED_H

#include "conclude/conclude.h"

struct judged {
    struct store *store;
    const struct store_process *process;
    size_t processes;
    struct conclusion conclusion;
};

void judged_open(struct judged *j, const char *path, enum store_mode mode);
void judged_close(struct judged *j);

#endif
