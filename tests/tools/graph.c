/* graph [-sv] [-n OPS] [-c CACHE] RUN PROCESS [FROM [UNTIL]]
 * Prints the operations and calls of a process, and statistics. -s prints only the statistics. PROCESS is a number or
 * one of its events. A negative FROM counts from the end. In labels, ~ means derived and ? means chosen.
 * -v verifies a sample of the loads, by breakpoints in another replay and by taps in another graph. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "graph/graph.h"

#define SAMPLES 40

static void label_print(const char *name, uint32_t label)
{
    if (label)
        printf(" %s%s%s%u", name, label & LABEL_DERIVED ? "~" : "", label & LABEL_CHOSEN ? "?" : "", LABEL_OP(label));
}

static void op_print(const struct graph *g, uint32_t number)
{
    static const char *const kinds[] = {"constant", "move",  "compute", "select", "compare", "branch",
                                        "call",     "enter", "return",  "copy",   "input",   "touch"};
    static const char *const flags[] = {"loads",   "stores",  "stack", "check", "doomed",
                                        "resumed", "DIFFERS", "cut",   "bytes"};
    const struct op *op = &g->op[number];
    const uint64_t pc = g->insn[op->insn].pc;
    printf("%u @%u %" PRIx64 "#%u %s%u %#" PRIx64, number, op->event, pc, op->visit, kinds[op->kind], op->size,
           op->value);
    if (op->other || op->kind == OP_COMPARE)
        printf(" other=%#" PRIx64, op->other);
    if (op->address)
        printf(" [%" PRIx64 "]", op->address);
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        if (op->flags >> i & 1)
            printf(" %s", flags[i]);
    }
    label_print("a=", op->input[0]);
    label_print("b=", op->input[1]);
    label_print("base=", op->base);
    label_print("index=", op->index);
    label_print("control=", op->control);
    label_print("frame=", op->frame);

    const struct code_line *line;
    if (pc && code_lines_at(g->code, pc, &line))
        printf("  %s:%u %s", basename(line->file), line->line, line->function);
    if (op->kind == OP_CALL)
        printf(" -> %s", code_function_name(g->code, op->value));
    putchar('\n');
}

static void call_print(const struct graph *g, const struct graph_call *c)
{
    printf("- @%" PRIu64 " %s", c->event, c->number == GRAPH_MARK ? "mark" : trace_code_name((int32_t)c->number));
    label_print("control=", c->at.control);
    for (size_t i = 0; i < 6; i++) {
        printf(" %#" PRIx64, c->argument[i]);
        label_print("=", c->argument_label[i]);
    }
    const uint32_t *label = g->written + c->first_byte;
    for (size_t i = 0; i < c->bytes; i++) {
        if (!i || label[i] != label[i - 1]) {
            printf(" +%zu", i);
            label_print("", label[i]);
        }
    }
    putchar('\n');
}

static void graph_print(const struct graph *g, bool is_brief)
{
    size_t differing = 0, resumed = 0;
    for (size_t i = 1, call = 0; i <= g->ops && !is_brief; i++) {
        while (call < g->calls && g->call[call].at.next <= i)
            call_print(g, &g->call[call++]);
        if (i < g->ops)
            op_print(g, i);
    }
    for (size_t i = 1; i < g->ops; i++) {
        differing += !!(g->op[i].flags & OP_DIFFERS);
        resumed += !!(g->op[i].flags & OP_IS_RESUMED);
    }
    for (const struct graph_gap *gap = g->gap; gap < g->gap + g->gaps; gap++)
        printf("gap @%" PRIu64 " %" PRIx64 " %s\n", gap->event, gap->pc, code_function_name(g->code, gap->pc));
    if (g->fault) {
        printf("fault ");
        op_print(g, g->fault);
    }
    printf("events %" PRIu64 " to %" PRIu64 ": %" PRIu64
           " instructions, %zu operations, %zu calls, %zu resumed, %zu differ, %zu gaps\n",
           g->from, g->until, g->executed, g->ops - 1, g->calls, resumed, differing, g->gaps);
}

static bool sample_verify(struct tracer *t, const struct op *op, const struct graph_tap *tap, struct drd_error *e)
{
    const struct tracer_visit visit = {{TRACER_BREAK, 0, tap->pc}, tap->pc, op->event, op->visit};
    const struct tracer_stop *stop = tracer_goto_visit(t, &visit, e);
    uint64_t value = 0;
    if (!stop)
        return false;
    tracer_read(t, op->address, &value, op->size);
    const bool is_tapped = tap->label == op->input[0] && tap->at.control == op->control;
    return (stop->reason == TRACER_HIT && value == op->value && is_tapped) ||
           error_set(e, DRD_EXIT_DIFFERS, "@%u %" PRIx64 "#%u: the replay has %#" PRIx64 ", and the tap %u", op->event,
                     tap->pc, op->visit, value, tap->label);
}

static bool graph_verify(const struct graph *g, struct graph_request r, struct drd_error *e)
{
    struct graph_tap tap[SAMPLES];
    const struct op *sample[SAMPLES];
    for (size_t i = 1; i < g->ops && r.taps < SAMPLES; i++) {
        const struct op *op = &g->op[i];
        if (op->kind != OP_MOVE || !(op->flags & OP_LOADS) || op->visit > 100 || op->input[0] & LABEL_DERIVED)
            continue;
        sample[r.taps] = op;
        tap[r.taps++] =
            (struct graph_tap){g->insn[op->insn].pc, op->event, op->visit, INSN_NO_REGISTER, .address = op->address};
        i += g->ops / SAMPLES;
    }

    r.tap = tap;
    struct graph *tapped = graph_make(&r, e);
    struct tracer *t = tapped ? tracer_open(r.run, &(struct tracer_options){r.number, .goes_back = true}, e) : NULL;
    bool ok = t;
    for (size_t i = 0; ok && i < r.taps; i++)
        ok = sample_verify(t, sample[i], &tapped->tap[i], e);
    if (ok)
        printf("%zu loads verified\n", r.taps);
    tracer_close(t);
    graph_free(tapped);
    return ok;
}

static bool request_read(struct graph_request *r, char **word, struct drd_error *e)
{
    r->run = run_open(word[0], e);
    if (!r->run)
        return false;
    r->number = strtoul(word[1], NULL, 10);
    if (!r->number && !event_find(r->run->store, word[1], &r->number, &r->until, e))
        return false;
    r->code = code_open(r->run, r->number, NULL, e);
    if (!r->code)
        return false;

    const long from = word[2] ? strtol(word[2], NULL, 10) : 0;
    r->until = word[2] && word[3] ? strtoul(word[3], NULL, 10)
                                  : store_process_find(r->run->process, r->run->processes, r->number)->events;
    r->from = from >= 0 ? from : MAX((long)r->until + from, 0);
    return true;
}

int main(int argc, char **argv)
{
    struct drd_error e = {.message = "usage: graph [-sv] [-n OPS] [-c CACHE] RUN PROCESS [FROM [UNTIL]]"};
    struct graph_request r = {0};
    bool is_brief = false, verifies = false;
    for (int option; (option = getopt(argc, argv, "+svn:c:")) != -1;) {
        is_brief |= option == 's';
        verifies |= option == 'v';
        if (option == 'n')
            r.most_ops = strtoul(optarg, NULL, 10);
        if (option == 'c')
            r.cache = optarg;
    }

    struct graph *g = argc - optind >= 2 && request_read(&r, argv + optind, &e) ? graph_make(&r, &e) : NULL;
    const bool ok = g && (!verifies || graph_verify(g, r, &e));
    if (ok)
        graph_print(g, is_brief);
    else
        fprintf(stderr, "%s\n", e.message);
    graph_free(g);
    code_close(r.code);
    store_close(r.run->store);
    return !ok;
}
