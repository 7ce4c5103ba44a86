#include "record/worker.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void worker_sleep(struct worker *w, uint32_t ms)
{
    struct pollfd bell = {.fd = w->bell, .events = POLLIN};
    uint64_t rings;
    if (poll(&bell, 1, (int)ms) == 1 && read(w->bell, &rings, sizeof rings) < 0)
        return; /* somebody rang: how often does not matter */
}

static void worker_main(void *context)
{
    struct worker *w = context;
    while (!__atomic_load_n(&w->ends, __ATOMIC_ACQUIRE)) {
        uint32_t pause = w->pass(w->context);
        if (pause == WORKER_ENDS)
            return;
        if (pause)
            worker_sleep(w, pause);
    }
}

bool worker_begin(struct worker *w, uint32_t (*pass)(void *), void *context)
{
    *w = (struct worker){.pass = pass, .context = context, .bell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    if (w->bell < 0)
        return false;
    w->runs = uv_thread_create(&w->thread, worker_main, w) == 0;
    if (!w->runs)
        close(w->bell);
    return w->runs;
}

void worker_hurry(struct worker *w)
{
    if (w->runs)
        eventfd_write(w->bell, 1);
}

void worker_end(struct worker *w)
{
    if (!w->runs)
        return;
    __atomic_store_n(&w->ends, 1, __ATOMIC_RELEASE);
    worker_hurry(w);
    uv_thread_join(&w->thread);
    close(w->bell);
    w->runs = false;
}
