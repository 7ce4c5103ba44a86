/* From the numbers of a run, which are those of x86-64, to the kernel's, and back. */
#include "shim/shim.h"

#include <fcntl.h>

#define SAME_FROM 424       /* numbers of newer calls are the same everywhere */
#define UNKNOWN 0x40000000l /* of a call that x86-64 has not, its own number follows */

/* 0: there is none, else one more than the number. */
static const uint16_t native[SAME_FROM] = {
#define NATIVE_NUMBER(name, number) [SYS_##name] = number + 1,
#include "shim/arch/aarch64/numbers.def"
#undef NATIVE_NUMBER
};
static const uint16_t of_run[SAME_FROM] = {
#define NATIVE_NUMBER(name, number) [number] = SYS_##name + 1,
#include "shim/arch/aarch64/numbers.def"
#undef NATIVE_NUMBER
};

long native_number(long nr)
{
    if (nr < 0 || nr >= SAME_FROM)
        return nr & ~UNKNOWN;
    return native[nr] - 1;
}

long run_number(long number)
{
    if (number < 0 || number >= SAME_FROM)
        return number;
    return of_run[number] ? of_run[number] - 1 : number | UNKNOWN;
}

/* Some calls that the shim makes have an older name on x86-64 alone. */
long shim_syscall(long nr, long a, long b, long c, long d, long e, long f)
{
    switch (nr) {
    case SYS_clone: return native_call(NATIVE_SYS_clone, a, b, c, e, d, f);
    case SYS_open: return native_call(NATIVE_SYS_openat, AT_FDCWD, a, b, c, 0, f);
    case SYS_stat: return native_call(NATIVE_SYS_newfstatat, AT_FDCWD, a, b, 0, 0, f);
    case SYS_access: return native_call(NATIVE_SYS_faccessat, AT_FDCWD, a, b, 0, 0, f);
    case SYS_mkdir: return native_call(NATIVE_SYS_mkdirat, AT_FDCWD, a, b, 0, 0, f);
    case SYS_pause: return native_call(NATIVE_SYS_ppoll, 0, 0, 0, 0, 0, f);
    default: return native_call(native_number(nr), a, b, c, d, e, f);
    }
}

long shim_syscall_interruptible(long nr, long a, long b, long c, long d, long e, long f, volatile uint64_t *pending)
{
    return native_call_interruptible(native_number(nr), a, b, c, d, e, f, pending);
}
