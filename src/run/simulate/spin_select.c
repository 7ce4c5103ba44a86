#include "simulate/spin_select.h"

#include <stdio.h>
#include <string.h>

#include "replay/frames.h"
#include "replay/live_go.h"
#include "trace/spool.h"
#include "util/text.h"

/* An empty loop spends a quarter of its time in the function itself, and most of the rest in its locks. */
#define SAMPLES_PER_INSIDE_MOST 8
/* The thread runs on while its stack is read, so a single stack may show another call of the loop. */
#define REPEATS_LEAST 3

size_t loop_frames_read(const struct machine *m, pid_t pid, bool has_python, struct replay_frame *frame)
{
    struct replay_file at = {.pid = (uint32_t)pid};
    size_t frames = 0;
    memcpy(at.registers, m->box->registers, sizeof at.registers);
    if (has_python) /* It leads to the interpreter's frames. */
        at.thread_pointer = m->box->thread_pointer;
    replay_frames_live(&at, frame, LOOP_FRAMES, &frames, (char[256]){0});
    return frames;
}

/* An interpreter that was built from source looks like the project's code, so a script's frame goes first. */
const struct replay_frame *loop_frame_find(const struct replay_frame *frame, size_t frames)
{
    const struct replay_frame *native = NULL;
    for (const struct replay_frame *f = frame; f < frame + frames; f++) {
        if (!f->line || replay_frame_is_library(f))
            continue;
        const bool is_of_script = !f->offset;
        if (is_of_script)
            return f;
        native = native ? native : f;
    }
    return native;
}

void loop_line_read(const struct machine *m, pid_t pid, char out[SPIN_LOOP_TEXT])
{
    struct replay_frame frame[LOOP_FRAMES];
    const struct replay_frame *f = loop_frame_find(frame, loop_frames_read(m, pid, true, frame));
    if (f)
        snprintf(out, SPIN_LOOP_TEXT, "%.100s:%u %.127s", text_base_name(f->file), f->line, f->function);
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
