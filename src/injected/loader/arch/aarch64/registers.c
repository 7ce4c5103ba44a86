/* Registers of the program: what it had in them when it came into the gate. */
#include "loader/arch/aarch64/site.h"

#include <sys/user.h>

_Static_assert(SLOT_BYTES == GATE_STACK, "thread_self finds the slot by the stack pointer");

bool registers_read(const struct slot *s, struct user_regs_struct *to)
{
    *to = (struct user_regs_struct){0};
    if (s && s->state.is_jumped) {
        const struct site_saved *saved = site_saved(s);
        memcpy(to->regs, saved->x, sizeof to->regs);
        to->sp = saved->sp;
        to->pc = saved->back;
        to->pstate = saved->flags;
        return true;
    }
    if (!s || !s->frame)
        return false;
    memcpy(to->regs, s->frame->uc_mcontext.regs, sizeof to->regs);
    to->sp = s->frame->uc_mcontext.sp;
    to->pc = s->frame->uc_mcontext.pc;
    to->pstate = s->frame->uc_mcontext.pstate;
    return true;
}

uintptr_t site_left(void)
{
    return site_saved(slot_here())->back;
}
