/* What the files of drd_machine share. docs/dev/why.md explains the program. */
#ifndef DRD_MACHINE_MACHINE_H
#define DRD_MACHINE_MACHINE_H

#include <Zydis/Zydis.h>
#include <string.h>
#include <sys/param.h>

#include "graph/wire.h"

#define ALWAYS_INLINE static inline __attribute__((always_inline))

/* ---- Labels. In the machine, a label is a rank above the number of an operation. ---- */

/* A library that computes keeps only one label: the highest in rank, and of those the latest. Odd ranks are exact. */
enum rank {
    RANK_RETURN = 1, /* a return address, with the OP_CALL to which it returns */
    RANK_MADE = 2,   /* by a library from nothing */
    RANK_CHOSEN = 4,
    RANK_CONSTANT = 7, /* such as the argument for the base of a number */
    RANK_VALUE = 9,
    RANK_INPUT = 11, /* a byte that a system call read, or a copy of it */
};
#define RANK_SHIFT 28
#define RANK_UNIT (1u << RANK_SHIFT)

static inline uint32_t label_make(enum rank rank, uint32_t op)
{
    return op ? rank * RANK_UNIT | op : 0;
}

static inline enum rank label_rank(uint32_t label)
{
    return label / RANK_UNIT;
}

static inline uint32_t label_op(uint32_t label)
{
    return label % RANK_UNIT;
}

static inline bool label_is_data(uint32_t label)
{
    return label_rank(label) >= RANK_CHOSEN;
}

static inline bool label_is_exact(uint32_t label)
{
    return label & RANK_UNIT && label_is_data(label);
}

static inline uint32_t label_merge(uint32_t a, uint32_t b)
{
    return MAX(a & ~RANK_UNIT, b & ~RANK_UNIT);
}

static inline bool value_may_be_pointer(uint64_t value)
{
    return value >= 1ull << 39 && value < 1ull << 47;
}

ALWAYS_INLINE void labels_fill(uint32_t *label, uint32_t with, size_t count)
{
    for (size_t i = 0; i < count; i++)
        label[i] = with;
}

/* ---- The state of the running thread ---- */

#define CELL_BYTES 32

/* A register, or a value on its way. */
struct cell {
    union {
        _Alignas(CELL_BYTES) uint8_t byte[CELL_BYTES];
        uint64_t word;
    };
    uint32_t label[CELL_BYTES];
};

enum cell_number {
    RAX,
    RDX,
    RCX,
    RBX,
    RSI,
    RDI,
    RBP,
    RSP,
    R8,
    R11 = 11,
    R14 = 14,
    CELL_VECTOR = 16,
    CELL_GO_ZERO = 31, /* xmm15 */
    CELL_X87,          /* one label for all of these registers. Their values stay in the processor. */
    CELL_MEMORY,       /* the operand in memory, while a stub works on it */
    CELL_IMMEDIATE,
    CELL_NONE, /* always zero */
    CELLS
};

#define CHOICES 8

/* A library's branch on a labelled value, whose ways have not joined yet. */
struct choice {
    uint64_t join;
    uint32_t label;
    uint32_t of_case; /* the label of the switch in whose case the branch is, or 0 */
    int depth;
};

struct thread {
    struct cell cell[CELLS];
    uint64_t pc;
    uint64_t flags; /* ax after lahf and seto %al */
    uint32_t flags_label;
    bool has_matched; /* The flags say that a value equals a constant other than 0, as in a case of a switch. */
    bool goes_down;   /* the direction flag */

    /* In followed code, `control` is as in struct op. In a library it is the OP_CALL or 0, and `frame` is 0. */
    uint32_t control, frame;
    uint32_t copies; /* that the library has made in this call */
    int depth;       /* of calls */
    unsigned choices;
    struct choice choice[CHOICES];
};

/* ---- Instructions ---- */

enum action {
    DO_DECODE,
    DO_UNKNOWN,
    DO_SYSCALL,
    DO_GATE,
    DO_NOTHING,
    DO_MOVE,
    DO_SELECT,
    DO_EXCHANGE,
    DO_EXCHANGE_IF,
    DO_EXCHANGE_ADD,
    DO_STRING,
    DO_SCAN,
    DO_DIRECTION,
    DO_ADDRESS,
    DO_PUSH,
    DO_POP,
    DO_PUSH_FLAGS,
    DO_POP_FLAGS,
    DO_LEAVE,
    DO_BRANCH,
    DO_JUMP,
    DO_CALL,
    DO_RETURN,
    DO_SAVE_VECTORS,
    DO_LOAD_VECTORS,
    DO_CLEAR_UPPER,
    DO_COMPUTE, /* From here on, a stub does the work. */
    DO_COMPARE,
    DO_ROTATE,  /* by whole bytes. Compilers swap two fields so. */
    DO_LANES,   /* Each element of the result depends on the same elements of the operands. */
    DO_SHUFFLE, /* Each byte of the result is a byte of an operand, or zero. */
};

#define OPERANDS 6
#define CONDITION_NO_COUNT 16 /* of jrcxz */

struct operand {
    uint8_t cell, offset, size;
    bool is_read; /* The result depends on it. */
    bool is_written;
};

struct decoded {
    uint64_t pc;
    struct decoded *next, *taken;
    int64_t displacement;
    int64_t immediate; /* or the target */
    void (*stub)(void);
    uint32_t number; /* among the graph's instructions; 0: it is a library's */
    uint8_t action, length, condition, operands;
    uint8_t base, index, scale;
    uint8_t memory_size;
    uint8_t element;  /* bytes */
    uint8_t focus;    /* the byte of the first operand that matters most, as in a test of one bit */
    uint8_t selector; /* the operand that steers a shuffle; 0: none */
    bool is_thread_local : 1, is_short_address : 1, is_vex : 1, is_signed : 1, repeats : 1;
    bool reads_flags : 1, writes_flags : 1, is_shift : 1, is_bit_string : 1;
    bool is_tapped : 1, is_entry : 1, is_join : 1;
    struct operand operand[OPERANDS];

    struct function *function;
    uint64_t join, doomed; /* of a branch: addresses, or 0 */
    uint32_t event, visit;
    uint8_t *origin;                   /* of each byte of a shuffle, once it has run */
    uint32_t last_op, rounds, loop_op; /* for cutting long loops */
};

struct machine {
    struct thread thread;
    struct wire *wire;
    struct decoded *now;
    uint64_t address; /* of its operand in memory */
    bool records;     /* It makes operations. */
    bool is_go, has_watches;
    uint32_t event, next_op;
    uint32_t made; /* the label of what is made from nothing, while no operations are made */
};
extern struct machine machine;

#define CELL(number) (machine.thread.cell[number])

ALWAYS_INLINE uint64_t bytes_value(const uint8_t *byte, unsigned size)
{
    uint64_t value;
    memcpy(&value, byte, sizeof value); /* In a cell, the labels follow the bytes. */
    return size >= 8 ? value : value & ((1ull << 8 * size) - 1);
}

/* ---- main.c ---- */

void drd_ask(enum wire_word question);

/* ---- decode.c, stub.c ---- */

struct zydis {
    ZydisDecodedInstruction is;
    ZydisDecodedOperand operand[ZYDIS_MAX_OPERAND_COUNT];
};

void decode(struct decoded *d, const uint8_t *code, size_t size, struct insn *described);
size_t decode_all(uint64_t pc, const uint8_t *code, size_t size, struct insn *out); /* at most `size` */
bool stubs_init(void);
void stub_make(struct decoded *d, const struct zydis *z, const uint8_t *code);

/* ---- text.c: the program's instructions and functions ---- */

struct decoded *text_at(uint64_t pc); /* Its action may be DO_DECODE. */
void text_decode(struct decoded *d, const struct decoded *previous);
void text_changed(uint64_t address); /* of a word */
void text_forget_rounds(void);
struct decoded *text_of(const struct op *op);
void text_find_joins(struct function *f);

/* ---- ops.c ---- */

const struct op *op_at(uint32_t number); /* all zeros if it is 0, or was overwritten */
/* Appends an operation of the current instruction. */
struct op *op_add(enum op_kind kind, uint32_t first, uint32_t second, uint64_t value, unsigned size);
void op_access(struct op *op, enum op_flag how, uint64_t address);
uint32_t op_label(enum rank rank);                         /* of the latest operation */
uint32_t label_export(uint32_t label);                     /* as op.h has it */
unsigned field_size(const uint32_t *label, unsigned most); /* How many of these bytes are one value? */
/* Makes an operation for each field of a value, and relabels it. `how` is OP_LOADS, OP_STORES or 0. */
void ops_move(struct cell *value, unsigned size, enum op_flag how, uint64_t address);
void ops_copy(struct cell *value, unsigned size, uint64_t address, uint32_t pointer); /* A library stores it. */
void ops_input(const struct wire_change *change);

/* ---- watch.c ---- */

void watch_add(uint64_t address);
bool watch_begin(const struct decoded *d); /* before an instruction of a library; true: watch_end must follow it */
void watch_end(const struct decoded *d);

/* ---- control.c ---- */

void control_set_library(uint32_t call);
void control_arrive(struct decoded *d); /* at followed code */
void control_branch(struct decoded *d, uint32_t cause, const struct decoded *to);
void control_jump(struct decoded *d, uint32_t target_label, const struct decoded *to);
uint32_t control_call(uint32_t target_label, uint64_t target); /* Returns the label of the return address. */
void control_return(uint32_t address_label, uint64_t to);
void control_end_loop(void);
uint32_t control_global(void); /* the label of the branch that chose a library's global, or 0 */

/* The label of a constant, while no operations are made. */
static inline uint32_t control_constant(void)
{
    const struct thread *t = &machine.thread;
    return t->choices && t->choice[t->choices - 1].depth == t->depth ? t->choice[t->choices - 1].label : machine.made;
}

/* ---- thread.c ---- */

void thread_begin(const struct stretch *s);
void thread_suspend(enum wire_end end);
bool thread_resume(uint64_t pc); /* Restores the labels of a thread that was suspended here. */
void threads_forget(void);
void thread_switch_stack(void);
bool thread_has_on_stack(uint64_t address);
uint64_t thread_task(void);
uint32_t thread_starter(void); /* the OP_CALL that started the task, or 0 */
void thread_set_flags(uint64_t flags);
uint64_t thread_flags(void);

/* ---- move.c, compute.c, execute.c ---- */

/* Go keeps zero in a register, so whoever cleared that is not the origin of its copies. */
static inline bool operand_is_go_zero(const struct decoded *d, const struct operand *p)
{
    return p->cell == CELL_GO_ZERO && machine.is_go && !d->is_vex &&
           !memcmp(CELL(p->cell).byte, CELL(CELL_NONE).byte, 16);
}

/* An allocator's branches on the size do not choose the zeros with which it fills memory. */
static inline uint32_t label_for_filling(uint32_t label)
{
    return !machine.now->number && label_rank(label) == RANK_CHOSEN ? machine.made : label;
}

void operand_read(const struct decoded *d, const struct operand *from, struct cell *value);
void move_execute(const struct decoded *d);
void move_select(const struct decoded *d, bool holds);
void move_exchange(const struct decoded *d);
void move_string(const struct decoded *d);
void string_relabel(const struct decoded *d, uint32_t count); /* the registers that it has advanced */
void move_vectors(const struct decoded *d);
void move_to(const struct decoded *d, const struct operand *to, const struct operand *from, struct cell *value);

void compute_execute(const struct decoded *d);
void compute_address(const struct decoded *d);
void compute_exchange(const struct decoded *d);
void compute_scan(const struct decoded *d);
void compute_rotate(struct decoded *d);
void compute_lanes(const struct decoded *d);
void compute_shuffle(struct decoded *d);

bool execute_init(void);
void execute_stretch(bool begins); /* or goes on after a pause */
void execute_forget(void);
_Noreturn void execute_stop(enum wire_end end); /* The instruction must not have changed a register. */

#endif
