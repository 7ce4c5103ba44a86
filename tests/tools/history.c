/* history: processor time to pack, sort and check a million operations (tests/bench/history.sh). */
#include <stdio.h>
#include <time.h>

#include "history/table.h"
#include "lib/histories.h"
#include "util/alloc.h"

#define OPS 1000000

static const struct row {
    const char *name;
    struct histories_shape shape;
} rows[] = {
    {"revisions", {.overlap = 8, .values = 5, .unanswered = 10, .positions = HISTORIES_REVISIONS}},
    {"log indexes", {.overlap = 8, .unanswered = 10, .positions = HISTORIES_INDEXES}},
    {"distinct values", {.overlap = 8, .unanswered = 10}},
    {"compare-and-swap", {.overlap = 3, .values = 5, .unanswered = 10}},
};

struct tally {
    bool has_revisions;
    uint64_t reserve;
    size_t answers[3];
};

static void key_check(void *context, struct history_op *op, size_t ops)
{
    struct tally *t = context;
    t->answers[history_check_within(&(struct history){op, ops, t->has_revisions, false}, &t->reserve).answer]++;
}

static void measure(const struct row *row, size_t keys)
{
    struct histories_shape shape = row->shape;
    struct history_op *op = xcalloc(OPS, sizeof *op);
    shape.ops = OPS / keys;
    for (size_t key = 0; key < keys; key++)
        histories_make(&shape, key, op + key * shape.ops);

    clock_t begin = clock();
    struct history_table table = {0};
    struct tally tally = {.has_revisions = shape.positions == HISTORIES_REVISIONS, .reserve = HISTORY_RESERVE};
    for (size_t i = 0; i < OPS; i++) {
        op[i].key = i / shape.ops;
        history_table_add(&table, &op[i]);
    }
    history_table_each(&table, key_check, &tally);
    printf("%-17s %5zu %8.2f s %6zu %9zu %8zu\n", row->name, keys, (double)(clock() - begin) / CLOCKS_PER_SEC,
           tally.answers[HISTORY_VALID], tally.answers[HISTORY_VIOLATED], tally.answers[HISTORY_UNKNOWN]);
    history_table_fini(&table);
    free(op);
}

int main(void)
{
    printf("%-17s %5s %10s %6s %9s %8s\n", "history", "keys", "processor", "valid", "violated", "unknown");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        measure(&rows[i], 1000);
        measure(&rows[i], 50);
        measure(&rows[i], 1);
    }
    return 0;
}
