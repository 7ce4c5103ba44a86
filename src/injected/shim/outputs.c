/* Where each descriptor leads, for the eyes of whoever replays a run: to the standard output or standard error that the
 * command was started with, to a file, or to another process. A recording says it of the descriptors that a program
 * begins with; a replay follows them from there on. */
#include "shim/shim.h"

#include <fcntl.h>
#include <sys/stat.h>

#define OUTPUTS 1024

static uint8_t lead[OUTPUTS]; /* enum trace_output */
static uint8_t before_vfork[OUTPUTS];

/* ---- recording ---- */

/* Of the file behind a descriptor, whoever has it open; 0: there is none. */
static uint64_t identity_of(int fd, struct stat *st)
{
    if (RAW(SYS_fstat, fd, st))
        return 0;
    return ((st->st_dev * 31 + st->st_ino) * 0x9e3779b97f4a7c15u) | 1;
}

void outputs_inherit(struct spool_process *slot, uint32_t parent)
{
    const struct spool_run *run = stream.run;
    struct stat st;
    if (simulated)
        return;
    if (!parent && slot != &run->process[1] && (uint32_t)RAW(SYS_getppid) != run->recorder_pid)
        parent = 1; /* whoever started it was not recorded */
    memcpy(slot->output, run->process[parent].output, sizeof slot->output);
    if (slot->output[0] || slot->output[1])
        return;
    for (int i = 0; i < 2; i++)
        slot->output[i] = identity_of(i + 1, &st);
}

static enum trace_output output_now(const struct spool_process *slot, int fd)
{
    struct stat st;
    uint64_t identity = identity_of(fd, &st);
    if (!identity)
        return OUTPUT_NONE;
    if (identity == slot->output[1] && (fd == 2 || identity != slot->output[0]))
        return OUTPUT_ERROR;
    if (identity == slot->output[0])
        return OUTPUT_STANDARD;
    return S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode) ? OUTPUT_NONE : OUTPUT_FILE;
}

int64_t outputs_told(const struct spool_process *slot)
{
    int64_t told = simulated_outputs;
    if (simulated)
        return told;
    for (int fd = 0; fd < TRACE_OUTPUTS; fd++)
        told |= (int64_t)output_now(slot, fd) << 2 * fd;
    return told;
}

/* What the kernel copies there from a file, as cat(1) has it done, is in no buffer of the program. */
static void copied_note(enum trace_output to, int from, int64_t offset, int64_t length)
{
    static uint8_t block[65536] LARGE;
    while (length > 0) {
        size_t most = (size_t)length < sizeof block ? (size_t)length : sizeof block;
        long n = RAW(SYS_pread64, from, block, most, offset);
        uint8_t *p = n > 0 ? stream_event(TRACE_CONTENT, 5, (size_t)n) : NULL;
        if (!p)
            return;
        p = pack_int(pack_int(pack_int(pack_int(p, 0), -1), to), 0);
        stream_publish(put_bytes(p, block, (size_t)n));
        offset += n;
        length -= n;
    }
}

void outputs_filled(int to, int from, const long *place, long length)
{
    int64_t end;
    enum trace_output output = simulated || length <= 0 ? OUTPUT_NONE : output_now(stream.slot, to);
    if (output != OUTPUT_STANDARD && output != OUTPUT_ERROR)
        return;
    if (!place || shim_copy(&end, place, sizeof end)) /* both stand behind what was read */
        end = RAW(SYS_lseek, from, 0, SEEK_CUR);
    if (end >= length) /* else it is no file */
        copied_note(output, from, end - length, length);
}

/* ---- replaying ---- */

void outputs_begin(int64_t told)
{
    for (int fd = 0; fd < TRACE_OUTPUTS; fd++)
        lead[fd] = told >> 2 * fd & 3;
}

enum trace_output output_of(long fd)
{
    return fd >= 0 && fd < OUTPUTS ? lead[fd] : OUTPUT_NONE;
}

static void set(long fd, enum trace_output to)
{
    if (fd >= 0 && fd < OUTPUTS)
        lead[fd] = (uint8_t)to;
}

/* Names of what is open already: proc_pid_fd(5). */
static enum trace_output output_named(const char *path)
{
    static const char *const directory[] = {"/dev/fd/", "/proc/self/fd/"};
    char name[32];
    long length = shim_string(path, sizeof name);
    if (length < 0 || length == sizeof name || shim_copy(name, path, (size_t)length + 1))
        return OUTPUT_FILE;
    if (text_equal(name, "/dev/tty"))
        return OUTPUT_STANDARD;
    if (text_equal(name, "/dev/stdout"))
        return output_of(1);
    if (text_equal(name, "/dev/stderr"))
        return output_of(2);
    for (int i = 0; i < 2; i++) {
        const char *digit = name + strlen(directory[i]);
        long fd = 0;
        if (!text_starts(name, directory[i]))
            continue;
        for (; *digit >= '0' && *digit <= '9' && fd < OUTPUTS; digit++)
            fd = fd * 10 + (*digit - '0');
        return output_of(fd);
    }
    return OUTPUT_FILE;
}

void outputs_follow(const struct call *call, long result)
{
    const long *a = call->arg;
    if (result < 0)
        return;
    switch (call->nr) {
    case SYS_dup:
    case SYS_dup2:
    case SYS_dup3: set(result, output_of(a[0])); return;
    case SYS_fcntl:
        if (a[1] == F_DUPFD || a[1] == F_DUPFD_CLOEXEC)
            set(result, output_of(a[0]));
        return;
    case SYS_open: set(result, output_named((const char *)a[0])); return;
    case SYS_openat: set(result, output_named((const char *)a[1])); return;
    case SYS_creat: set(result, OUTPUT_FILE); return;
    case SYS_close: set(a[0], OUTPUT_NONE); return;
    case SYS_pipe:
    case SYS_pipe2:
        set(((int *)a[0])[0], OUTPUT_NONE);
        set(((int *)a[0])[1], OUTPUT_NONE);
        return;
    case SYS_socket:
    case SYS_accept:
    case SYS_accept4: set(result, OUTPUT_NONE); return;
    }
}

/* The child of vfork has the parent's memory, and descriptors of its own. */
void outputs_vfork_begin(void)
{
    memcpy(before_vfork, lead, sizeof lead);
}

void outputs_vfork_end(void)
{
    memcpy(lead, before_vfork, sizeof lead);
}
