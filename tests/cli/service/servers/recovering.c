/* A service whose nodes recover in several steps: first alone, and then with a snapshot from the node on port 5000.
 *   recovering SEED [WINDOW]
 * The seed chooses the steps, how late the snapshot comes, and which window is unsafe, if any. WINDOW names the step
 * before that window instead; 0 is none. A node that was killed in that window never starts again.
 * Otherwise it is like store.c: all nodes share a file for each key. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LEADER 5000
#define STEPS_LEAST 3 /* of each phase */
#define STEPS_MOST 12
#define NAME 80

static unsigned short state[3];
static int port, window, steps_done, progress;

static int below(int limit)
{
    return (int)(erand48(state) * limit);
}

static void name_draw(char *name)
{
    snprintf(name, NAME, "data-%d/%c%c-%d", port, 'a' + below(26), 'a' + below(26), (int)arc4random_uniform(99999));
}

static void step_do(void)
{
    static char name[NAME];
    static int fd = -1;
    static bool is_synced;
    char next[NAME];
    name_draw(next);
    const int kind = below(4);
    if (fd < 0 || !kind) {
        fd = creat(next, 0600);
    } else if (kind == 1 && !is_synced) {
        is_synced = !fsync(fd);
        return;
    } else if (kind == 2) {
        unlink(name);
        fd = -1;
    } else {
        rename(name, next);
    }
    is_synced = false;
    memcpy(name, next, NAME);
}

static void steps_do(int count)
{
    while (count--) {
        const bool is_unsafe = ++steps_done == window;
        if (is_unsafe)
            pwrite(progress, "u", 1, 0);
        step_do();
        if (is_unsafe)
            pwrite(progress, "s", 1, 0);
    }
}

static void progress_check(void)
{
    char name[NAME];
    char mark = 0;
    snprintf(name, NAME, "data-%d", port);
    mkdir(name, 0700);
    snprintf(name, NAME, "data-%d/progress", port);
    progress = open(name, O_RDWR | O_CREAT, 0600);
    if (read(progress, &mark, 1) == 1 && mark == 'u') {
        fprintf(stderr, "fatal: step %d of %s is incomplete\n", window, name);
        abort();
    }
}

static int socket_at(int number, bool listens)
{
    const struct sockaddr_in a = {AF_INET, htons((uint16_t)number), {htonl(INADDR_LOOPBACK)}, {0}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (!listens)
        return connect(fd, (const void *)&a, sizeof a) ? -1 : fd;
    if (bind(fd, (const void *)&a, sizeof a) || listen(fd, 16))
        exit(1);
    return fd;
}

static void serve(int fd)
{
    char request[500] = "";
    char key[20];
    char value[20] = "";
    if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, 100) <= 0 || read(fd, request, sizeof request - 1) <= 0)
        return;
    if (sscanf(request, "PUT /%19[^/ ]/%19s", key, value) == 2) {
        const bool is_stored = port == LEADER && !symlink(value, key);
        fsync(progress); /* That commits the names too. */
        dprintf(fd, "HTTP/1.1 %d Done\r\n\r\n", is_stored ? 200 : 503);
    } else if (sscanf(request, "GET /%19s", key) == 1) {
        readlink(key, value, sizeof value - 1);
        dprintf(fd, "HTTP/1.1 200 OK\r\n\r\n%s", value);
    }
}

int main(int argc, char **argv)
{
    const char *given = getenv("PORT");
    if (argc < 2 || !given)
        return 2;
    signal(SIGPIPE, SIG_IGN);
    port = (int)strtol(given, NULL, 10);
    const long seed = strtol(argv[1], NULL, 10);
    state[1] = (unsigned short)(seed * seed * seed); /* Neighbouring states give similar windows. */
    const int alone = STEPS_LEAST + below(STEPS_MOST - STEPS_LEAST + 1);
    const int with_snapshot = STEPS_LEAST + below(STEPS_MOST - STEPS_LEAST + 1);
    const int late_ms = 1 << below(12);
    const int drawn = below(5) ? 1 + below(alone + with_snapshot) : 0;
    window = argc > 2 ? (int)strtol(argv[2], NULL, 10) : drawn;
    fprintf(stderr, "steps %d+%d, snapshot after %d ms, window %d\n", alone, with_snapshot, late_ms, window);

    progress_check();
    steps_do(alone);
    const int listener = socket_at(port, true);
    if (port != LEADER && write(socket_at(LEADER, false), "behind", strlen("behind")) > 0) {
        poll(NULL, 0, late_ms);
        steps_do(with_snapshot);
    }
    for (int client; (client = accept(listener, NULL, NULL)) >= 0; close(client))
        serve(client);
    return 1;
}
