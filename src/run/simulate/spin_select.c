#include "simulate/spin_select.h"

#include <stdio.h>
#include <string.h>

#include "replay/frames.h"
#include "replay/live_go.h"
#include "trace/spool.h"
#include "util/text.h"

#define LOOP_FRAMES 16
/* An empty loop spends a quarter of its time in the function itself, and most of the rest in its locks. */
#define SAMPLES_PER_INSIDE_MOST 8
/* The thread runs on while its stack is read, so a single stack may show another call of the loop. */
#define REPEATS_LEAST 3

void loop_line_read(const struct machine *m, pid_t pid, char out[SPIN_LOOP_TEXT])
{
    struct replay_file at = {.pid = (uint32_t)pid};
    struct replay_frame frame[LOOP_FRAMES];
    size_t frames = 0;
    memcpy(at.registers, m->box->registers, sizeof at.registers);
    replay_frames_live(&at, frame, LOOP_FRAMES, &frames, (char[256]){0});

    const struct replay_frame *f = frame;
    while (f < frame + frames && (!f->line || replay_frame_is_library(f)))
        f++;
    if (f < frame + frames)
        snprintf(out, SPIN_LOOP_TEXT, "%.100s:%u %s", text_base_name(f->file), f->line, f->function);
}

static void function_find(struct select_samples *s, pid_t pid)
{
    struct pclntab_function f;
    struct go_program *go = live_go_open((uint32_t)pid);
    s->has_looked = true;
    if (go && pclntab_lookup(&go->table, "runtime.selectgo", &f)) {
        s->entry = f.entry;
        s->end = f.end;
    }
    go_close(go);
}

void select_sample_take(struct select_samples *s, struct machine *m, pid_t pid)
{
    if (!__atomic_exchange_n(&m->box->registers_are_there, 0, __ATOMIC_ACQUIRE))
        return;
    if (!s->has_looked)
        function_find(s, pid);
    const uint64_t pc = m->box->registers[REPLAY_REGISTERS - 1];
    s->all++;
    if (pc < s->entry || pc >= s->end)
        return;

    char loop[SPIN_LOOP_TEXT] = "";
    loop_line_read(m, pid, loop);
    s->inside++;
    s->repeats = text_is(loop, s->loop) ? s->repeats + 1 : 1;
    text_copy(loop, s->loop, sizeof s->loop);
}

bool select_spins(const struct select_samples *s)
{
    return *s->loop && s->repeats >= REPEATS_LEAST && s->inside * SAMPLES_PER_INSIDE_MOST >= s->all;
}
