#include "replay/frames.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replay/plan.h"
#include "replay/session.h"
#include "replay/stack.h"
#include "util/alloc.h"
#include "util/file.h"
#include "util/text.h"


bool stack_read(const struct stack_process *p, uint64_t address, void *to, size_t size)
{
    return file_read_at(p->memory, to, size, address);
}

/* The process waits, all its threads with it. proc(5): its memory may be read by whoever may trace it, which its parent may. */
static void on_event(void *context, const struct replay_file *file)
{
    struct stack *s = context;
    char path[64];
    s->root = s->replay ? session_root(s->replay) : NULL;
    snprintf(path, sizeof path, "/proc/%u/mem", file->pid);
    struct stack_process p = { .file = file, .memory = open(path, O_RDONLY | O_CLOEXEC) };
    if (p.memory < 0) {
        snprintf(s->note, sizeof s->note, "the memory of the replayed process cannot be read: %s", strerror(errno));
        return;
    }
    struct drd_error ignored = { 0 };
    if (s->replay)
        session_manifest(s->replay, s->replay->plan.group[0].member[0], &s->started, &ignored);
    stack_unwind(s, &p);
    if (s->visit && s->frames)
        s->visit(s->context, s);
    if (s->java_fields)
        stack_java(s, &p);
    manifest_fini(&s->started);
    close(p.memory);
    if (!s->frames)
        snprintf(s->note, sizeof s->note, "the stack has no frame of the program at that event");
    else if (!*s->note)
        stack_note_packages(s);
}

/* Why the event was not reached, where nothing was found. */
static void note_outcome(struct stack *s, const struct replay_result *result)
{
    unsigned long long events = result->events;
    switch (result->outcome) {
    case REPLAY_AT_EVENT:
        break;
    case REPLAY_HUNG:
        snprintf(s->note, sizeof s->note, "the replay did not reach the event in time: it is at event %llu", events);
        break;
    case REPLAY_DIFFERS: case REPLAY_DIED:
        snprintf(s->note, sizeof s->note, "the replay diverged at event %llu: %.160s", events,
                 *result->what ? result->what : "the process ended");
        break;
    case REPLAY_IMPOSSIBLE:
        snprintf(s->note, sizeof s->note, "no replay: %.240s", result->what);
        break;
    default:
        snprintf(s->note, sizeof s->note, "the replay ended before the event");
        break;
    }
}

/* False only for what is wrong with the run or was interrupted; what cannot be replayed is a note. */
static bool drive(struct stack *s, struct drd_error *e)
{
    struct drd_error failure = { 0 };
    size_t target = replay_plan_index(s->process, s->count, s->number);
    bool *wanted = xcalloc(s->count + 1, sizeof *wanted);
    wanted[target] = true;
    struct replay_options options = {
        .wanted = wanted, .until_process = s->number, .until = s->sequence, .jobs = 1,
        .allowance = allowance_begin("the stack", s->process, s->count),
        .at_event = on_event, .is_implicit = true, .context = s,
    };
    struct replay *r = s->replay = replay_create(run_of(s->store, NULL), &options, &failure);
    bool ok = r && replay_run(r, &failure);
    if (ok && !s->frames && !*s->note)
        note_outcome(s, replay_result(r, target));
    else if (!ok)
        snprintf(s->note, sizeof s->note, "no replay: %.240s", failure.message);
    replay_destroy(r);
    s->replay = NULL;
    free(wanted);
    if (ok || failure.exit_code == DRD_EXIT_CANNOT)
        return true;
    *e = failure;
    return false;
}

static bool read_stack(struct stack *s, struct drd_error *e)
{
    if (s->sequence == 0) {
        snprintf(s->note, sizeof s->note, "the process starts here and has no stack yet");
        return true;
    }
    if (!drive(s, e))
        return false;
    if (s->frames)
        kept_write(s);
    return true;
}

static void give(const struct stack *s, struct replay_frame *out, size_t max, size_t *found, char note[STACK_NOTE])
{
    for (*found = 0; *found < s->frames && *found < max; ++*found)
        out[*found] = s->frame[*found].frame;
    memcpy(note, s->note, STACK_NOTE);
}

static struct stack *stack_create(const struct run *run, uint32_t process,
                                  uint64_t sequence)
{
    struct stack *stack = xmalloc(sizeof *stack);
    *stack = (struct stack){ .store = run->store, .process = run->process, .count = run->processes,
                             .number = process, .sequence = sequence };
    return stack;
}

static void stack_destroy(struct stack *s)
{
    stack_objects_fini(s);
    free(s);
}

void replay_frames_live(const struct replay_file *file, struct replay_frame *out, size_t max, size_t *found, char note[256])
{
    struct stack *s = xcalloc(1, sizeof *s);
    s->live = true;
    on_event(s, file);
    give(s, out, max, found, note);
    stack_destroy(s);
}

bool replay_frames(const struct run *run, uint32_t process, uint64_t sequence,
                   struct replay_frame *out, size_t max, size_t *found, char note[256], struct drd_error *e)
{
    *found = 0;
    *note = 0;
    size_t i = replay_plan_index(run->process, run->processes, process);
    if (i == run->processes || sequence > run->process[i].events)
        return error_set(e, DRD_EXIT_FATAL, "no event %llu of process %u", (unsigned long long)sequence, process);
    struct stack *kept = stack_create(run, process, sequence);
    struct stack *fresh = stack_create(run, process, sequence);
    bool known = kept_read(kept);
    bool ok = (known && !kept->improvable) || read_stack(fresh, e);
    if (ok)
        give(known && !fresh->frames ? kept : fresh, out, max, found, note);
    stack_destroy(kept);
    stack_destroy(fresh);
    return ok;
}

bool replay_frames_visit(const struct run *run, uint32_t process,
                         uint64_t sequence, stack_visitor *visit, void *context)
{
    struct drd_error ignored = { 0 };
    struct stack *stack = stack_create(run, process, sequence);
    stack->visit = visit;
    stack->context = context;
    const bool is_found = read_stack(stack, &ignored) && stack->frames;
    stack_destroy(stack);
    return is_found;
}

size_t replay_frames_native(const struct replay_frame *frame, size_t frames)
{
    size_t count = 0;
    while (count < frames && (frame[count].offset || !text_is(frame[count].object, FRAME_OF_JAVA)))
        count++;
    return count;
}

struct replay_frame replay_frame_at(const char *function, const char *file, unsigned line)
{
    struct replay_frame frame = {.line = line};
    text_copy(function, frame.function, sizeof frame.function);
    text_copy(file, frame.file, sizeof frame.file);
    return frame;
}
