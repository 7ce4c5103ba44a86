/* Calls that wait, and that go on after a handler with SA_RESTART: signal(7). The second signal's handler ends the
 * wait. Without SA_RESTART, or with a time limit on the socket, the call fails with EINTR. The program has one thread.
 */
#include "check.h"

#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/uio.h>

static int from[2], to[2], other_end = -1;
static void (*volatile unblock)(void);
static char byte;
static const struct iovec one = {&byte, 1};

static void fill(void)
{
    write(from[1], "x", 1);
}

static void drain(void)
{
    static char bytes[1 << 20];
    read(to[0], bytes, sizeof bytes);
}

static void open_fifo(void)
{
    other_end = open("fifo", O_RDWR);
}

static void tick(int signo)
{
    (void)signo;
    if (++caught == 2 && unblock)
        unblock();
}

static void set_timer(long microseconds)
{
    MUST(setitimer(ITIMER_REAL, &(struct itimerval){{0, microseconds}, {0, microseconds}}, NULL));
}

static void begin(void (*ends_wait)(void))
{
    MUST(pipe(from));
    MUST(pipe(to));
    if (ends_wait == drain) {
        static char bytes[4096];
        MUST(fcntl(to[1], F_SETPIPE_SZ, sizeof bytes));
        MUST(write(to[1], bytes, sizeof bytes));
    }
    caught = 0;
    unblock = ends_wait;
    set_timer(20000);
}

#define TRY(ends_wait, call)                                                                                           \
    do {                                                                                                               \
        begin(ends_wait);                                                                                              \
        const long result = (call);                                                                                    \
        const int error = errno;                                                                                       \
        set_timer(0);                                                                                                  \
        printf("%s: %s\n", #call, result < 0 ? strerrorname_np(error) : "done");                                       \
        close(other_end);                                                                                              \
        other_end = -1;                                                                                                \
    } while (0)

int main(void)
{
    int pair[2];
    const int file = MUST(open("file", O_RDWR | O_CREAT, 0600));
    MUST(pwrite(file, "x", 1, 0));
    MUST(mkfifo("fifo", 0600));
    MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
    MUST(setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){30, 0}, sizeof(struct timeval)));

    on_signal(SIGALRM, tick, SA_RESTART);
    TRY(fill, splice(from[0], NULL, to[1], NULL, 1, 0));
    TRY(fill, tee(from[0], to[1], 1, 0));
    TRY(fill, vmsplice(from[0], &one, 1, 0));
    TRY(drain, vmsplice(to[1], &one, 1, 0));
    TRY(drain, sendfile(to[1], file, NULL, 1));
#ifdef __GLIBC__
    TRY(fill, preadv2(from[0], &one, 1, -1, 0));
    TRY(drain, pwritev2(to[1], &one, 1, -1, 0));
#endif
    TRY(open_fifo, close(open("fifo", O_RDONLY)));
    TRY(open_fifo, close(open("fifo", O_WRONLY)));
    TRY(NULL, splice(pair[0], NULL, to[1], NULL, 1, 0));

    on_signal(SIGALRM, tick, 0);
    TRY(NULL, splice(from[0], NULL, to[1], NULL, 1, 0));
    TRY(NULL, open("fifo", O_RDONLY));
    return 0;
}
