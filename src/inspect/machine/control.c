/* Frames and guards. The label of a return address names its call, so goroutines, coroutines and moved stacks need no
 * code of their own. */
#include "machine/memory.h"

#define ROUNDS_MOST 4096 /* of a loop without a call */
#define UNWIND_MOST 1000 /* frames */
#define NO_CUT UINT32_MAX

static uint32_t straight_from;     /* the first operation since the latest call or return */
static uint32_t cut_from = NO_CUT; /* Instructions that have run since this operation make no further ones. */

void control_end_loop(void)
{
    straight_from = machine.next_op;
    cut_from = NO_CUT;
}

void control_set_library(uint32_t call)
{
    machine.thread.control = call;
    machine.thread.frame = 0;
    machine.made = label_make(RANK_MADE, call);
}

static uint32_t call_of(uint32_t address_label)
{
    return label_rank(address_label) == RANK_RETURN ? label_op(address_label) : 0;
}

static void frame_begin(uint32_t call, enum op_flag flags)
{
    struct thread *t = &machine.thread;
    t->control = call;
    t->frame = op_at(call)->frame;
    struct op *op = op_add(OP_ENTER, 0, 0, thread_task(), 8);
    op->address = CELL(RSP).word;
    op->flags = flags;
    op->input[0] = call || flags ? 0 : thread_starter();
    t->control = t->frame = machine.next_op - 1;
}

/* Finds the frame to which a return, an exception or a longjmp has led, among the callers of `number`. */
static bool frame_find(const struct decoded *d, uint32_t number)
{
    for (int i = 0; i < UNWIND_MOST && op_at(number)->kind == OP_CALL; i++) {
        const struct op *call = op_at(number);
        const struct decoded *site = text_of(call);
        const bool returns = !i && site->pc + site->length == d->pc;
        if (returns || (site->function == d->function && call->address == CELL(RSP).word)) {
            machine.thread.control = call->control;
            machine.thread.frame = call->frame;
            return op_at(call->frame)->kind == OP_ENTER;
        }
        number = op_at(call->frame)->control;
    }
    return false;
}

static void library_leave(const struct decoded *d)
{
    struct thread *t = &machine.thread;
    const uint64_t stack = CELL(RSP).word;
    t->choices = 0;
    if (d->is_entry) {
        const struct op *call = op_at(t->control);
        const bool is_tail_call = call->address == stack && text_of(call)->action != DO_CALL;
        frame_begin(is_tail_call ? t->control : call_of(memory_label(stack)), 0);
    } else if (!frame_find(d, t->control ?: call_of(memory_label(stack - 8)))) { /* A fault model may skip a callee. */
        frame_begin(0, OP_IS_RESUMED);
    }
    control_end_loop();
}

/* Closes the guards that join at `d`. If `d` is a branch, a new round of its loop does not depend on earlier rounds. */
static void guards_close(const struct decoded *d, bool is_round)
{
    struct thread *t = &machine.thread;
    for (const struct op *op = op_at(t->control); op->kind == OP_BRANCH; op = op_at(op->control)) {
        if (is_round ? text_of(op) == d : text_of(op)->join == d->pc)
            t->control = op->control;
    }
}

void control_arrive(struct decoded *d)
{
    if (!machine.thread.frame)
        library_leave(d);
    else if (machine.thread.frame < machine.wire->result.oldest)
        frame_begin(0, OP_IS_RESUMED);
    machine.records = d->last_op < cut_from;
    if (!machine.records)
        return;

    cut_from = NO_CUT;
    d->rounds = d->last_op > straight_from ? d->rounds + 1 : 0;
    d->last_op = machine.next_op;
    if (d->rounds == ROUNDS_MOST / 2)
        d->loop_op = machine.next_op;
    if (d->is_join)
        guards_close(d, false);
}

static void guard_open(struct decoded *d, uint32_t cause, uint64_t to)
{
    guards_close(d, true);
    struct op *op = op_add(OP_BRANCH, cause, 0, to, 8);
    machine.thread.control = machine.next_op - 1;
    if (d->doomed)
        op->flags = OP_IS_CHECK | (to == d->doomed ? OP_IS_DOOMED : 0);
    if (d->rounds >= ROUNDS_MOST && !d->doomed) {
        op->flags |= OP_IS_CUT;
        cut_from = d->loop_op;
        machine.made = label_merge(op_label(RANK_VALUE), 0);
    }
}

/* the innermost open choice of the running function, or NULL */
static const struct choice *choice_last(void)
{
    const struct thread *t = &machine.thread;
    return t->choices && t->choice[t->choices - 1].depth == t->depth ? &t->choice[t->choices - 1] : NULL;
}

/* A case lasts through tests of chosen values, which are mostly the library's own state and errors. */
static uint32_t case_label(const struct decoded *d, uint32_t cause)
{
    if (d->action != DO_BRANCH || machine.thread.has_matched)
        return label_make(RANK_CHOSEN, label_op(cause));
    const struct choice *last = choice_last();
    return last && label_rank(cause) == RANK_CHOSEN ? last->of_case : 0;
}

uint32_t control_global(void)
{
    const struct choice *last = choice_last();
    if (!last)
        return 0;
    return last->of_case ?: last->label;
}

/* A library's constants have the label of the branch that chose them, as when an encoder writes "true". */
static void choice_open(const struct decoded *d, uint32_t cause)
{
    struct thread *t = &machine.thread;
    if (value_may_be_pointer(op_at(label_op(cause))->value)) /* Tests of a pointer's alignment or bounds say nothing. */
        return;
    text_find_joins(d->function);
    if (d->doomed)
        return;
    const struct choice opened = {.join = d->join,
                                  .label = label_make(RANK_CHOSEN, label_op(cause)),
                                  .of_case = case_label(d, cause),
                                  .depth = t->depth};
    const struct choice *last = choice_last();
    if (last && last->join == d->join)
        t->choices--;
    if (t->choices == CHOICES)
        memmove(t->choice, t->choice + 1, --t->choices * sizeof *t->choice);
    t->choice[t->choices++] = opened;
}

static void call_add(uint32_t target_label, uint64_t target)
{
    op_add(OP_CALL, target_label, 0, target, 8)->address = CELL(RSP).word;
    control_set_library(machine.next_op - 1);
    machine.thread.copies = 0;
}

static bool is_tail_call(const struct decoded *d, const struct decoded *to)
{
    return d->number && to->function != d->function && (!to->number || to->is_entry);
}

void control_branch(struct decoded *d, uint32_t cause, const struct decoded *to)
{
    if (machine.records)
        guard_open(d, cause, to->pc);
    else if (!d->number && label_is_data(cause))
        choice_open(d, cause);
    if (is_tail_call(d, to))
        call_add(0, to->pc);
}

void control_jump(struct decoded *d, uint32_t target_label, const struct decoded *to)
{
    const bool is_switch = d->operand[0].cell != CELL_IMMEDIATE && (d->number || to->function == d->function);
    const bool is_endless = d->rounds > 2 * ROUNDS_MOST; /* Its loop has no branch that could be cut. */
    if (label_rank(target_label) == RANK_RETURN)         /* Go resumes a goroutine so. */
        control_set_library(label_op(target_label));
    else if (is_tail_call(d, to))
        call_add(target_label, to->pc);
    else if (is_switch || is_endless)
        control_branch(d, target_label, to);
}

uint32_t control_call(uint32_t target_label, uint64_t target)
{
    if (machine.now->number)
        call_add(target_label, target);
    machine.thread.depth++;
    return RANK_RETURN * RANK_UNIT | machine.thread.control;
}

void control_return(uint32_t address_label, uint64_t to)
{
    struct thread *t = &machine.thread;
    if (machine.now->number)
        op_add(OP_RETURN, CELL(RAX).label[0], 0, CELL(RAX).word, 8);
    t->depth--;
    while (t->choices && t->choice[t->choices - 1].depth > t->depth)
        t->choices--;
    control_set_library(call_of(address_label));
    if (label_rank(address_label) != RANK_RETURN) /* Go's signal handler makes up a call to preempt a goroutine. */
        thread_resume(to);
}
