/* Who answers a system call: each family is asked in turn. */
#ifndef DRD_SIMULATE_ANSWER_H
#define DRD_SIMULATE_ANSWER_H

#include <stdbool.h>

struct machine;
struct task;

/* The question of a thread. */
long answer(struct machine *m, struct task *t);

/* The families of calls. `mine`: the call is one of theirs. */
long clock_answer(struct machine *m, struct task *t, bool *mine);
long disk_answer(struct machine *m, struct task *t, bool *mine);
long file_errors_answer(struct machine *m, struct task *t, bool *mine);
long files_answer(struct machine *m, struct task *t, bool *mine);
long futex_answer(struct machine *m, struct task *t, bool *mine);
long pipe_answer(struct machine *m, struct task *t, bool *mine);
long process_answer(struct machine *m, struct task *t, bool *mine);
long ready_answer(struct machine *m, struct task *t, bool *mine);
long signals_answer(struct machine *m, struct task *t, bool *mine);
long socket_answer(struct machine *m, struct task *t, bool *mine);
long sysv_answer(struct machine *m, struct task *t, bool *mine);
long tree_answer(struct machine *m, struct task *t, bool *mine);
long who_answer(struct machine *m, struct task *t, bool *mine);

#endif
