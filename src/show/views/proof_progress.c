#include "views/proof_progress.h"

#include <inttypes.h>

#include "util/guard.h"
#include "util/units.h"

#define TERMINAL_INTERVAL (SECOND / 5)
#define LOG_INTERVAL (10 * SECOND)

void proof_progress_init(struct proof_progress *p, FILE *out, bool is_terminal, uint64_t now)
{
    *p = (struct proof_progress){.out = guard_bypass(out), .is_terminal = is_terminal, .began = now};
}

static bool is_due(const struct proof_progress *p, const struct prove_status *status, uint64_t now)
{
    const uint64_t quiet = now - (p->shown ? p->shown : p->began);
    if (p->is_terminal)
        return quiet >= TERMINAL_INTERVAL;

    /* A run that cannot be reproduced is refused with one line, so a log gets nothing before that is known. */
    return status->stage != PROVE_REPRODUCING && quiet >= LOG_INTERVAL;
}

static void print_stage(const struct prove_status *status, FILE *out)
{
    switch (status->stage) {
    case PROVE_REPRODUCING: fputs("reproducing the failure", out); break;
    case PROVE_CHANGING: fprintf(out, "trying change %zu of %zu", status->step, status->steps); break;
    case PROVE_DECIDING: fprintf(out, "continuing from step %zu of %zu", status->step, status->steps); break;
    }
}

void proof_progress_show(struct proof_progress *p, const struct prove_status *status, uint64_t now)
{
    if (!is_due(p, status, now))
        return;
    p->shown = now;

    fputs(p->is_terminal ? "\r" : "drd: ", p->out);
    fputs(status->is_proved ? "cause proved; " : "proof: ", p->out);
    print_stage(status, p->out);
    fprintf(p->out, " (%zu %s in %" PRIu64 " s)", status->runs, status->runs == 1 ? "run" : "runs",
            (now - p->began) / SECOND);
    fputs(p->is_terminal ? "\033[K" : "\n", p->out);
    fflush(p->out);
}

void proof_progress_fini(struct proof_progress *p)
{
    if (p->is_terminal && p->shown)
        fputs("\r\033[K", p->out);
}
