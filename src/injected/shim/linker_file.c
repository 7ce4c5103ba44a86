/* The library that ld.so has open, in the simulated world. It reads a little of each and maps it in pieces, and nobody
 * else runs meanwhile: so a file of the host that nobody changed is opened there once, and the simulator is asked once,
 * instead of at each step. rtld.c and dl-load.c of glibc. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/stat.h>

static struct {
    int number; /* as ld.so knows it */
    int host;   /* the kernel's */
    long place; /* where read(2) goes on */
    long flags;
    struct stat is;
    char path[MAILBOX_PATH];
} file LARGE;
static bool is_open;
unsigned linker_files; /* that were opened so far */

static long file_open(const struct call *call)
{
    long host = -1, result = simulated_open_for_linker(call);
    if (result < 0 || !simulated_number())
        return result;
    const struct mail_link *link = (const struct mail_link *)simulated_text();
    host = RAW(SYS_open, link->host, O_RDONLY | O_CLOEXEC, 0);
    file.number = (int)result;
    file.host = (int)host;
    file.place = 0;
    file.flags = call->arg[2];
    memcpy(&file.is, link->is, sizeof file.is);
    text_copy(file.path, sizeof file.path, (const char *)call->arg[1]);
    is_open = true;
    linker_files++;
    if (host < 0)
        linker_file_leave();
    return result;
}

static void file_close(void)
{
    is_open = false;
    if (file.host >= 0)
        RAW(SYS_close, file.host);
}

void linker_file_leave(void)
{
    if (!is_open)
        return;
    file_close();
    program_call(SYS_openat, AT_FDCWD, (long)file.path, file.flags, 0); /* the lowest free number, as before */
    if (file.place)
        program_call(SYS_lseek, file.number, file.place, SEEK_SET, 0);
}

static long file_read(void *to, long size)
{
    long n = RAW(SYS_pread64, file.host, to, size, file.place);
    file.place += n > 0 ? n : 0;
    return n;
}

static long file_stat(void *to)
{
    return shim_copy(to, &file.is, sizeof file.is) ? -EFAULT : 0;
}

int linker_file_host(int number)
{
    return is_open && number == file.number ? file.host : -1;
}

bool linker_file_answer(const struct call *call, long *result)
{
    const long *a = call->arg;
    const bool is_this = is_open && (int)a[0] == file.number;
    if (is_this && call->nr == SYS_read)
        *result = file_read((void *)a[1], a[2]);
    else if (is_this && call->nr == SYS_pread64)
        *result = RAW(SYS_pread64, file.host, a[1], a[2], a[3]);
    else if (is_this && call->nr == SYS_fstat)
        *result = file_stat((void *)a[1]);
    else if (is_this && call->nr == SYS_newfstatat && a[3] == AT_EMPTY_PATH && !*(const char *)a[1])
        *result = file_stat((void *)a[2]);
    else if (is_this && call->nr == SYS_close)
        file_close(), *result = 0;
    else {
        linker_file_leave();
        if (call->nr != SYS_openat || (int)a[0] != AT_FDCWD || a[2] != (O_RDONLY | O_CLOEXEC))
            return false;
        *result = file_open(call);
    }
    return true;
}
