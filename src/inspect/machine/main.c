/* drd_machine executes stretches of a replay once more, and notes where each value comes from. Only drd starts it. */
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "machine/confine.h"
#include "machine/memory.h"

struct machine machine = {.next_op = 1};

static enum wire_word turn_pass(enum wire_word word)
{
    uint8_t byte = word;
    if (write(WIRE_SOCKET, &byte, 1) != 1 || read(WIRE_SOCKET, &byte, 1) != 1)
        _exit(0);
    return byte;
}

void drd_ask(enum wire_word question)
{
    turn_pass(question);
}

static void obey(struct wire *w, enum wire_word order)
{
    switch (order) {
    case WIRE_RUN: execute_stretch(true); break;
    case WIRE_GO_ON: execute_stretch(false); break;
    case WIRE_FORGET: execute_forget(); break;
    case WIRE_DECODE: w->result.insns = decode_all(w->address, w->code, w->size, w->insn); break;
    case WIRE_LABELS:
        for (size_t i = 0; i < w->size; i++)
            w->label[i] = label_export(memory_label(w->address + i));
        break;
    default: break;
    }
}

int main(void)
{
    struct stat shared;
    if (fstat(WIRE_MEMORY, &shared) || shared.st_size != sizeof(struct wire)) {
        fputs("drd_machine is a part of `drd why`, and must be of the same version as drd\n", stderr);
        return DRD_EXIT_USAGE;
    }
    machine.wire = mmap(NULL, sizeof(struct wire), PROT_READ | PROT_WRITE, MAP_SHARED, WIRE_MEMORY, 0);
    if (machine.wire == MAP_FAILED || !stubs_init() || !execute_init() || !confine())
        return DRD_EXIT_CANNOT;
    for (;;)
        obey(machine.wire, turn_pass(WIRE_DONE));
}
