/* The end of a shaped server: its threads, and the storage of its node. */

#define TICK_MS 5

void report_state(const struct node *n, enum occasion occasion)
{
    node_tell_truth(n);
}

#if THREADS_YES
static void lock(struct node *n)
{
#if LANGUAGE_C
    pthread_mutex_lock(&n->mutex);
#else
    n->mutex.lock();
#endif
}

static void unlock(struct node *n)
{
#if LANGUAGE_C
    pthread_mutex_unlock(&n->mutex);
#else
    n->mutex.unlock();
#endif
}

static void run_timers(struct node *n)
{
    for (;;) {
        lock(n);
        raft_tick(n);
        unlock(n);
        usleep(1000 * TICK_MS);
    }
}

#if LANGUAGE_C
static void *timer_thread(void *argument)
{
#if !NODE_GLOBALS
    struct node *n = argument;
#endif
    run_timers(n);
    return NULL;
}
#endif

static void start_timer_thread(struct node *n)
{
#if !LANGUAGE_C
    std::thread([=] { run_timers(n); }).detach();
#elif NODE_GLOBALS
    pthread_create(&(pthread_t){0}, NULL, timer_thread, NULL);
#else
    pthread_create(&(pthread_t){0}, NULL, timer_thread, n);
#endif
}
#endif

static void serve(struct node *n, int number)
{
    allocate_parts(n);
    log_begin_after(n, 0, 0);
    n->voted_for = NOBODY;
    n->commit_index = 0;
    raft_start(n, number);
#if THREADS_YES
    start_timer_thread(n);
    lock(n);
    for (;;) {
        wire_flush();
        unlock(n);
        wire_wait(TICK_MS);
        lock(n);
        raft_receive(n);
    }
#else
    for (;;) {
        const int timeout_ms = raft_tick(n);
        wire_flush();
        wire_wait(timeout_ms);
        raft_receive(n);
    }
#endif
}

#if STORAGE_GLOBAL && !NODE_GLOBALS
static struct node instance;
#endif

int main(int argc, char **argv)
{
    must(argc == 2, "usage: own_raft NODE");
#if STORAGE_STACK
    struct node instance = {};
#endif
#if STORAGE_HEAP && LANGUAGE_C
    struct node *server = calloc(1, sizeof *server);
#elif STORAGE_HEAP
    const auto owner = std::make_unique<struct node>();
    struct node *server = owner.get();
#elif !NODE_GLOBALS
    struct node *server = &instance;
#endif

#if NODE_GLOBALS
    serve(atoi(argv[1]));
#elif NODE_CLASS
    server->serve(atoi(argv[1]));
#else
    serve(server, atoi(argv[1]));
#endif
}
