#include "account/helpers.h"

#include <string.h>
#include <sys/param.h>

#include "program/helper.h"
#include "util/text.h"
#include "verdict/verdict.h"

/* `frame` is the caller of all that were skipped before. */
static void skipped_add(struct account *a, const struct replay_frame *frame)
{
    memmove(a->skipped + 1, a->skipped, (ACCOUNT_FRAMES - 1) * sizeof *a->skipped);
    a->skipped[0] = *frame;
    a->skips++;
}

static bool is_project(const struct replay_frame *f)
{
    return f->line && !replay_frame_is_library(f);
}

void helpers_skip(struct account *a, const struct replay_frame *frame, size_t frames)
{
    for (size_t i = 0; i < frames; i++)
        if (is_project(&frame[i]) && !text_starts(frame[i].object, "libc.so"))
            skipped_add(a, &frame[i]);
}

/* ---- signal handlers ---- */

size_t helpers_skip_handler(struct account *a, struct store *s, uint32_t process, uint64_t event,
                            struct replay_frame *frame, size_t frames)
{
    const struct crash_handler handler = crash_handler_find(s, process, event, frame, frames);
    if (!handler.frames)
        return frames;

    helpers_skip(a, frame, handler.frames);
    a->has_faulted = !handler.is_in_libc;
    memmove(frame, frame + handler.frames, (frames - handler.frames) * sizeof *frame);
    return frames - handler.frames;
}

/* ---- helpers, by their names ---- */

bool helpers_is_accident(const struct account *a)
{
    /* clang-format off */
    static const char *const words[] = {
        /* Go */
        "runtime error:", "fatal error:", "in nil map", " closed channel", "of nil channel", "panic: sync: ",
        "interface conversion:",
        /* Rust */
        "index out of bounds: the len", " with overflow", "attempt to divide", "already borrowed",
        /* Java */
        "NullPointerException", "IndexOutOfBoundsException", "ClassCastException", "ArithmeticException",
        "ConcurrentModificationException",
        /* Python and JavaScript */
        "AttributeError", "TypeError", "KeyError", "IndexError", "NameError", "UnboundLocalError", "ZeroDivisionError",
        "ReferenceError", "changed size during iteration", NULL};
    /* clang-format on */
    if (!a->item || a->has_faulted)
        return a->has_faulted;
    return a->item->kind == FAILURE_SANITIZER || text_mentions_any(a->item->message, words);
}

/* Whatever Panicf calls in its own file is a part of the logger. */
static enum helper_kind kind_in_stack(const struct replay_frame *f, const struct replay_frame *end)
{
    const enum helper_kind kind = helper_kind(f->file, f->function);
    for (const struct replay_frame *caller = f + 1; !kind && caller < end && !strcmp(caller->file, f->file); caller++)
        if (helper_kind(caller->file, caller->function) == HELPER_FATAL)
            return HELPER_LOGGER;
    return kind;
}

/* The index of the frame to show; 0 if there are only helpers. A logger that fails below Infof has a problem of its
 * own, but not one that fails below Panicf. */
static size_t caller_find(const struct replay_frame *frame, size_t frames)
{
    size_t logger = frames;
    for (size_t i = 0; i < frames; i++) {
        if (!is_project(&frame[i]))
            continue;
        const enum helper_kind kind = kind_in_stack(&frame[i], frame + frames);
        if (kind == HELPER_FATAL)
            logger = frames;
        else if (kind == HELPER_LOGGER)
            logger = MIN(logger, i);
        else if (logger < frames)
            return logger;
        else if (kind == HELPER_NONE)
            return i;
    }
    return 0;
}

bool helpers_need_stack(const struct failure_item *item)
{
    const enum helper_kind kind = helper_kind(item->file, item->function);
    return kind == HELPER_LOGGER || (kind != HELPER_NONE && item->stack.frames < 2);
}

/* Returns how many frames there are. A stack that does not begin at the item's line is of something else. */
static size_t printed_frames(const struct failure_item *item, struct replay_frame out[FAILURE_FRAMES])
{
    const struct failure_place *place = item->stack.frame;
    if (!item->stack.frames || place->line != item->line || !text_ends_path(place->file, text_base_name(item->file)))
        return 0;

    for (size_t i = 0; i < item->stack.frames; i++) {
        out[i] = (struct replay_frame){.line = place[i].line};
        text_copy(place[i].function, out[i].function, sizeof out[i].function);
        text_copy(place[i].file, out[i].file, sizeof out[i].file);
    }
    return item->stack.frames;
}

/* The account's copy stands for the failure's first item, so no other item can move. */
static void item_move(struct account *a)
{
    if (!a->item || !a->item->line || (a->item != a->failure->item && a->item != &a->reason))
        return;

    a->reason = *a->item;
    a->item = &a->reason;
    a->reason.line = a->frame->line;
    text_copy(a->frame->file, a->reason.file, sizeof a->reason.file);
    text_copy(a->frame->function, a->reason.function, sizeof a->reason.function);
}

void helpers_take(struct account *a, const struct replay_frame *frame, size_t frames)
{
    const size_t caller = !frames || !is_project(frame) || helpers_is_accident(a) ? 0 : caller_find(frame, frames);
    helpers_skip(a, frame, caller);
    a->frames = MIN(frames - caller, ACCOUNT_FRAMES);
    memcpy(a->frame, frame + caller, a->frames * sizeof *frame);
}

void helpers_conclude(struct account *a)
{
    if (!a->frames) {
        struct replay_frame frame[FAILURE_FRAMES];
        a->skips = 0;
        helpers_take(a, frame, a->item ? printed_frames(a->item, frame) : 0);
        if (!a->skips)
            a->frames = 0;
    }
    if (a->skips)
        item_move(a);
}

void helpers_text(const struct account *a, char *out, size_t size)
{
    size_t used = (size_t)snprintf(out, size, "skipped as %s:", a->skips == 1 ? "a helper" : "helpers");
    for (size_t i = 0; i < a->skips && i < ACCOUNT_FRAMES && used < size; i++) {
        const struct replay_frame *f = &a->skipped[i];
        used +=
            (size_t)snprintf(out + used, size - used, "%s %s%s(%s:%u)", i ? " ->" : "", verdict_function_name(f).text,
                             *f->function ? " " : "", text_base_name(f->file), f->line);
    }
    if (a->skips > ACCOUNT_FRAMES && used < size)
        snprintf(out + used, size - used, ", and %zu more", a->skips - ACCOUNT_FRAMES);
}
