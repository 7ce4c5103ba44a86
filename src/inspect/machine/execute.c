/* The loop over the instructions of a stretch. */
#include <setjmp.h>
#include <signal.h>

#include "machine/memory.h"
#include "util/search.h"

#define PAUSE_EVERY (1 << 22) /* instructions */
#define DWARF_XMM 17

static sigjmp_buf stopped;
static enum wire_end stopped_by;
static uint32_t first_op;       /* of the stretch */
static uint32_t instruction_op; /* the first of the current instruction */
static uint64_t arrivals;       /* at the place of an interruption */

void execute_stop(enum wire_end end)
{
    stopped_by = end;
    siglongjmp(stopped, 1);
}

/* A stub has divided by zero, or this processor lacks its instruction. */
static void on_signal(int number)
{
    execute_stop(number == SIGFPE ? END_FAULT : END_UNKNOWN);
}

bool execute_init(void)
{
    static uint8_t stack[1 << 16]; /* A stub may have loaded the program's stack pointer. */
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_ONSTACK | SA_NODEFER};
    static const int faults[] = {SIGFPE, SIGILL, SIGSEGV};
    sigset_t blocked; /* Ctrl-C is for drd, which then ends the machine. */
    sigfillset(&blocked);
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        sigaction(faults[i], &action, NULL);
        sigdelset(&blocked, faults[i]);
    }
    return !sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL) &&
           !sigprocmask(SIG_SETMASK, &blocked, NULL);
}

static uint32_t tap_label(const struct wire_tap *tap)
{
    if (tap->reg == INSN_NO_REGISTER)
        return tap->address ? memory_label(tap->address) : 0;
    if (tap->reg < CELL_VECTOR)
        return tap->address < 8 ? CELL(tap->reg).label[tap->address] : 0;
    const uint32_t vector = tap->reg - DWARF_XMM;
    return vector < STRETCH_REGISTERS && tap->address < CELL_BYTES ? CELL(CELL_VECTOR + vector).label[tap->address] : 0;
}

static void taps_answer(const struct decoded *d)
{
    struct wire *w = machine.wire;
    const struct wire_tap now = {.event = machine.event, .pc = d->pc, .visit = d->visit};
    size_t i = COUNT_BEFORE(at, w->taps, wire_tap_order(&w->tap[at], &now) < 0);
    for (; i < w->taps && !wire_tap_order(&w->tap[i], &now); i++) {
        w->tap[i].next = machine.next_op;
        w->tap[i].control = machine.thread.control;
        w->tap[i].label = label_export(tap_label(&w->tap[i]));
    }
}

ALWAYS_INLINE void arrive(struct decoded *d)
{
    struct thread *t = &machine.thread;
    machine.records = false;
    while (d->is_join && t->choices && t->choice[t->choices - 1].join == d->pc &&
           t->choice[t->choices - 1].depth == t->depth)
        t->choices--;
    if (d->number || d->is_tapped) {
        d->visit = d->event == machine.event ? d->visit + 1 : 1;
        d->event = machine.event;
        if (d->number)
            control_arrive(d);
        if (d->is_tapped)
            taps_answer(d);
    }
    instruction_op = machine.next_op;

    uint64_t address = d->displacement + CELL(d->base).word + CELL(d->index).word * d->scale;
    if (d->is_short_address)
        address = (uint32_t)address;
    machine.address = d->is_thread_local ? address + machine.wire->stretch.thread_pointer : address;
}

ALWAYS_INLINE bool condition_holds(unsigned condition)
{
    const uint64_t flags = machine.thread.flags;
    const bool overflow = flags & 1, carry = flags & 0x100, parity = flags & 0x400, zero = flags & 0x4000,
               sign = flags & 0x8000;
    const bool less = sign != overflow;
    const unsigned holds = overflow | carry << 1 | zero << 2 | (carry | zero) << 3 | sign << 4 | parity << 5 |
                           less << 6 | (less | zero) << 7;
    return condition == CONDITION_NO_COUNT ? !CELL(RCX).word : (holds >> condition / 2 ^ condition) & 1;
}

ALWAYS_INLINE struct decoded *successor(struct decoded *d, struct decoded **known, uint64_t pc)
{
    struct decoded *to = *known;
    if (!to || to->pc != pc)
        to = *known = text_at(pc);
    if (to->action == DO_DECODE)
        text_decode(to, d);
    return to;
}

ALWAYS_INLINE void push(struct cell *value)
{
    memory_store(CELL(RSP).word - 8, value, 8);
    CELL(RSP).word -= 8;
}

ALWAYS_INLINE void push_word(uint64_t word, uint32_t label)
{
    struct cell value;
    value.word = word;
    labels_fill(value.label, label, 8);
    push(&value);
}

ALWAYS_INLINE void pop(struct cell *value)
{
    memory_load(CELL(RSP).word, value, 8);
    CELL(RSP).word += 8;
}

static void stack_execute(const struct decoded *d)
{
    const struct operand *p = &d->operand[0];
    struct cell value;
    if (d->action == DO_PUSH && p->cell == CELL_IMMEDIATE && machine.records) {
        op_add(OP_CONSTANT, 0, 0, d->immediate, 8);
        push_word(d->immediate, op_label(RANK_CONSTANT));
    } else if (d->action == DO_PUSH) {
        operand_read(d, p, &value);
        push(&value);
    } else {
        pop(&value);
        machine.records = false;
        move_to(d, p, p, &value);
    }
}

static void upper_clear(unsigned size)
{
    for (size_t i = CELL_VECTOR; i < CELL_X87; i++)
        labelled_copy(CELL(i).byte + CELL_BYTES - size, CELL(i).label + CELL_BYTES - size, CELL(CELL_NONE).byte,
                      CELL(CELL_NONE).label, size);
}

ALWAYS_INLINE struct decoded *branch_execute(struct decoded *d)
{
    const uint32_t cause = d->condition == CONDITION_NO_COUNT ? CELL(RCX).label[0] : machine.thread.flags_label;
    struct decoded *to = condition_holds(d->condition) ? successor(d, &d->taken, d->immediate)
                                                       : successor(d, &d->next, d->pc + d->length);
    if (d->number || label_is_data(cause))
        control_branch(d, cause, to);
    return to;
}

static struct decoded *jump_execute(struct decoded *d)
{
    struct cell target;
    if (d->action == DO_RETURN) {
        pop(&target);
        CELL(RSP).word += d->immediate;
        control_return(target.label[0], target.word);
        return successor(d, &d->taken, target.word);
    }

    const bool is_fixed = d->operand[0].cell >= CELL_MEMORY && d->base == CELL_NONE && d->index == CELL_NONE;
    if (is_fixed && d->memory_size) /* A load from the GOT needs no operation. */
        memory_load(machine.address, &target, 8);
    else
        operand_read(d, &d->operand[0], &target);
    const uint32_t label = is_fixed && !label_is_exact(target.label[0]) ? 0 : target.label[0];
    struct decoded *to = successor(d, &d->taken, target.word);
    if (d->action == DO_CALL)
        push_word(d->pc + d->length, control_call(label, target.word));
    else
        control_jump(d, label, to);
    return to;
}

/* Returns the next instruction. */
ALWAYS_INLINE struct decoded *execute(struct decoded *d)
{
    switch ((enum action)d->action) {
    case DO_DECODE:
    case DO_UNKNOWN: execute_stop(d->pc < WIRE_PAGE ? END_FAULT : END_UNKNOWN);
    case DO_SYSCALL: CELL(RCX).word = d->pc + d->length; execute_stop(END_CALL);
    case DO_GATE: execute_stop(d->pc == machine.wire->stretch.gate ? END_CALL : END_UNKNOWN);
    case DO_BRANCH: return branch_execute(d);
    case DO_JUMP:
    case DO_CALL:
    case DO_RETURN: return jump_execute(d);
    case DO_NOTHING: break;
    case DO_MOVE: move_execute(d); break;
    case DO_SELECT: move_select(d, condition_holds(d->condition)); break;
    case DO_EXCHANGE: move_exchange(d); break;
    case DO_STRING: move_string(d); break;
    case DO_SAVE_VECTORS:
    case DO_LOAD_VECTORS: move_vectors(d); break;
    case DO_CLEAR_UPPER: upper_clear(d->element); break;
    case DO_DIRECTION: machine.thread.goes_down = d->condition % 2; break;
    case DO_PUSH:
    case DO_POP: stack_execute(d); break;
    case DO_PUSH_FLAGS: push_word(thread_flags(), label_merge(machine.thread.flags_label, 0)); break;
    case DO_POP_FLAGS:
        pop(&CELL(CELL_MEMORY));
        thread_set_flags(CELL(CELL_MEMORY).word);
        machine.thread.flags_label = CELL(CELL_MEMORY).label[0];
        break;
    case DO_LEAVE:
        CELL(RSP).word = CELL(RBP).word;
        pop(&CELL(RBP));
        break;
    case DO_ADDRESS: compute_address(d); break;
    case DO_EXCHANGE_IF:
    case DO_EXCHANGE_ADD: compute_exchange(d); break;
    case DO_COMPUTE:
    case DO_COMPARE: compute_execute(d); break;
    case DO_SCAN: compute_scan(d); break;
    case DO_ROTATE: compute_rotate(d); break;
    case DO_LANES: compute_lanes(d); break;
    case DO_SHUFFLE: compute_shuffle(d); break;
    }
    return successor(d, &d->next, d->pc + d->length);
}

static __attribute__((noinline)) void loop(void)
{
    struct wire *w = machine.wire;
    const uint64_t stop = w->stretch.stop_pc;
    for (struct decoded *d = machine.now; ++w->result.executed % PAUSE_EVERY; machine.now = d) {
        if (d->pc == stop && ++arrivals == w->stretch.arrivals)
            execute_stop(END_INTERRUPTED);
        arrive(d);
        const bool is_watched = machine.has_watches && !d->number && d->memory_size && watch_begin(d);
        d = execute(d);
        if (is_watched)
            watch_end(machine.now);
    }
    stopped_by = END_PAUSE;
}

/* A fault in a library counts as one of the call. A divisor or a null callee takes the place of the pointer. */
static void fault_note(void)
{
    const struct decoded *d = machine.now;
    const struct op call = *op_at(machine.thread.control);
    const bool divides =
        d->is_shift && d->operand[0].cell == RAX && !bytes_value(CELL(d->operand[1].cell).byte, d->operand[1].size);
    if (!divides && machine.thread.control < instruction_op)
        machine.next_op = instruction_op;
    if (!d->number && call.kind != OP_CALL)
        return;

    struct op *op = op_add(OP_MOVE, 0, 0, 0, 0);
    if (divides)
        op->base = label_export(CELL(d->operand[1].cell).label[0]);
    else if (d->pc < WIRE_PAGE)
        op->base = call.input[0];
    else
        op_access(op, OP_LOADS, machine.address);
    if (!d->number) {
        op->insn = call.insn;
        op->visit = call.visit;
        op->frame = call.frame;
    }
    machine.wire->result.fault = machine.next_op - 1;
}

static void finish(enum wire_end end)
{
    struct wire_result *r = &machine.wire->result;
    if (end == END_FAULT)
        fault_note();
    r->end = end;
    r->next = machine.next_op;
    r->control = machine.thread.control;
    r->registers.pc = machine.now->pc;
    for (size_t i = 0; i < STRETCH_REGISTERS; i++) {
        r->registers.value[i] = CELL(i).word;
        r->label[i] = label_export(CELL(i).label[0]);
    }
    if (end != END_PAUSE) {
        thread_suspend(end);
        memory_end();
    }
}

static void stretch_begin(void)
{
    struct wire *w = machine.wire;
    for (size_t i = 0; !machine.now && i < w->taps; i++) {
        if (w->tap[i].reg == WATCH_REGISTER)
            watch_add(w->tap[i].address);
        else
            text_at(w->tap[i].pc)->is_tapped = true;
    }
    if (machine.event != w->stretch.event)
        arrivals = 0;
    machine.is_go = w->is_go;
    machine.event = w->stretch.event;
    machine.now = text_at(w->stretch.registers.pc);
    first_op = machine.next_op;
    w->result.fault = 0;

    memory_begin();
    thread_begin(&w->stretch);
    for (size_t i = 0; i < w->changes; i++) {
        if (w->change[i].input_event)
            ops_input(&w->change[i]);
    }
    if (machine.now->action == DO_DECODE)
        text_decode(machine.now, NULL);
}

void execute_stretch(bool begins)
{
    if (!sigsetjmp(stopped, false)) {
        if (begins)
            stretch_begin();
        loop();
    }
    finish(stopped_by);
}

/* The replay may have written anywhere, so no label survives. */
void execute_forget(void)
{
    struct wire_result *r = &machine.wire->result;
    r->next = machine.next_op = first_op;
    r->oldest = MIN(r->oldest, first_op);
    text_forget_rounds();
    memory_forget();
    threads_forget();
}
