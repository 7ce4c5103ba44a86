/* Protection keys: pkeys(7). Which keys a thread may use stands in a register of the processor. A signal handler gets
 * the kernel's standard value of it, and a trapped call is handled in one: the register has to be set as the program
 * has it, since the kernel looks at it too when it reads or fills the program's buffers. */
#include "shim/shim.h"

#define KEYS_STANDARD 0x55555554u /* init_pkru_value in the kernel's arch/x86/mm/pkeys.c: key 0 alone */
#define KEYS_KERNEL_OWN 3u        /* key 0 is that of all other memory, the gate's too */

bool keys_are_used;

void keys_enter(const ucontext_t *frame)
{
    registers_keys_set(frame_keys(frame) & ~KEYS_KERNEL_OWN);
}

/* A replay does it again. Keys are given out in order, so that it gets the same ones. */
long keys_call(struct call *call)
{
    bool is_replay = shim_world == WORLD_TRACE;
    long recorded = is_replay ? trace_call(call) : 0;
    if (recorded < 0)
        return recorded;

    long result = PROGRAM(call->nr, call->arg[0], call->arg[1]);
    if (result > 0) { /* of pkey_alloc, which has changed the register: the frame's value is the one that stays */
        keys_are_used = true;
        frame_keys_set(call->frame, registers_keys());
    }
    if (is_replay)
        return recorded;
    live_note(call, result);
    return result;
}
