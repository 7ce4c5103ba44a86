/* A run of traces/, open and judged as every command judges it. */
#ifndef DRD_TESTS_JUDGED_H
#define DRD_TESTS_JUDGED_H

#include "store/store.h"
#include "verdict/conclusion.h"

struct judged {
    struct store *store;
    struct store_process *process;
    size_t processes;
    struct conclusion conclusion;
};

/* `wanted`: CONCLUSION_INPUTS, ... */
void judged_open(struct judged *j, const char *path, enum store_mode mode, unsigned wanted);
void judged_close(struct judged *j);

#endif
