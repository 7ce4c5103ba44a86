/* A log whose last block is submitted again with each entry, in each form and size on both sides of the gate's short
 * way (shim/quick_aio.c). A replay makes each record anew the long way, and compares. */
#include "check.h"
#include <linux/aio_abi.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>

static aio_context_t context;
static int fd;
static uint8_t block[20000];

static void request(uint16_t opcode, const void *buffer, size_t count, int flags)
{
    struct iocb one = {.aio_lio_opcode = opcode,
                       .aio_fildes = (uint32_t)fd,
                       .aio_buf = (uintptr_t)buffer,
                       .aio_nbytes = count,
                       .aio_offset = 512,
                       .aio_rw_flags = flags};
    struct iocb *all[] = {&one};
    struct io_event event;
    if (syscall(SYS_io_submit, context, 1, all) == 1)
        MUST(syscall(SYS_io_getevents, context, 1, 1, &event, NULL));
    else /* Linux tells of a bad buffer in the event, the simulated world at once */
        event.res = -errno;
    printf("result %ld\n", (long)event.res);
}

static void append(size_t size)
{
    static size_t entries;
    const struct iovec whole = {block, size}, parts[] = {{block, 100}, {block + 100, size - 100}};
    block[entries++ % size]++;
    request(IOCB_CMD_PWRITE, block, size, 0);
    block[entries++ % size]++;
    request(IOCB_CMD_PWRITEV, &whole, 1, size == 4096 ? RWF_DSYNC : 0);
    block[entries++ % size]++;
    request(IOCB_CMD_PWRITEV, parts, 2, 0);
}

static void pointers_lead_nowhere(void)
{
    void *nowhere = MUST(mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    SAY(syscall(SYS_io_submit, context, 1, nowhere));
    SAY(syscall(SYS_io_submit, context, 1, &nowhere));
    request(IOCB_CMD_PWRITEV, nowhere, 1, 0);
    request(IOCB_CMD_PWRITE, nowhere, 4096, 0);
}

/* Until here the gate knows of the descriptor that its file is not mapped. A private mapping leaves the process on the
 * short way. On Linux it shows what is written later, in the simulated world it does not, and mmap(2) allows both: so
 * what is seen goes to a file, where only the replay compares it. */
static void file_is_mapped_later(void)
{
    const int told = MUST(open("seen", O_WRONLY | O_CREAT, 0644));
    for (int i = 0; i < 200; i++)
        MUST(write(fd, "a", 1));
    const uint8_t *seen = MUST(mmap(NULL, 8192, PROT_READ, MAP_PRIVATE, fd, 0));
    for (int i = 0; i < 3; i++) {
        append(4096);
        dprintf(told, "submitted %x\n", hash(seen, 8192));
        MUST(write(fd, "b", 1));
        dprintf(told, "written %x\n", hash(seen, 8192));
    }
}

int main(void)
{
    if (syscall(SYS_io_setup, 8, &context)) {
        printf("none here\n");
        return 0;
    }
    fd = MUST(open("log", O_RDWR | O_CREAT, 0644));
    for (size_t size = 1020; size < 1030; size++)
        append(size);
    for (size_t size = 16280; size < 16400; size++)
        append(size);
    append(4096);
    pointers_lead_nowhere();
    append(4096);
    memset(block, 'n', sizeof block);
    append(4096);
    file_is_mapped_later();
    return 0;
}
