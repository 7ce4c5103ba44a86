/* Two nodes lead one term. The program has no libc, so its pack is small and replays on any x86-64 machine. */
#include <drd/drd.h>
#include <sys/syscall.h>

void begin(void);

__attribute__((force_align_arg_pointer)) void begin(void)
{
    for (unsigned node = 1; node <= 2; node++) {
        drd_node(node);
        drd_term(1);
        drd_role(1, DRD_LEADER);
    }
    __asm__ volatile("syscall" : : "a"(SYS_exit_group), "D"(0));
}
