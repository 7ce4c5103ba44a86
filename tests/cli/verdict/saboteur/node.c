/* A correct key-value node, and its client. victims.py puts statements at the comments that begin with an @.
 *   node PORT            serves PUT /KEY/VALUE and GET /KEY. All nodes share one link for each key.
 *   node PORT REQUEST    sends the request, and prints the answer */
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static int port, directory, requests;
static time_t started;

/* Makes a name that survives restarts and power failures. False: it exists. */
static bool remember(const char *name, const char *text)
{
    const bool is_new = !symlinkat(text, directory, name);
    return !fsync(directory) && is_new;
}

static const char *recall(const char *name)
{
    static char text[40];
    memset(text, 0, sizeof text);
    return readlinkat(directory, name, text, sizeof text - 1) > 0 ? text : "";
}

/* In seconds since the cluster's first request. */
long age(void)
{
    char now[40];
    snprintf(now, sizeof now, "%ld", (long)time(NULL));
    if (!*recall("born"))
        remember("born", now);
    return time(NULL) - strtol(recall("born"), NULL, 10);
}

static void answer(int fd, int status, const char *body)
{
    dprintf(fd, "HTTP/1.1 %d Done\r\nContent-Length: %zu\r\n\r\n%s", status, strlen(body), body);
}

static void serve(int fd)
{
    char request[500] = "", key[20], value[20];
    if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, 1000) <= 0 || read(fd, request, sizeof request - 1) <= 0)
        return;
    requests++;
    /* @request */
    if (sscanf(request, "PUT /%19[^/ ]/%19s", key, value) == 2) {
        answer(fd, remember(key, value) ? 200 : 409, "");
    } else if (sscanf(request, "GET /%19s", key) == 1) {
        /* @read */
        answer(fd, *recall(key) ? 200 : 404, recall(key));
    }
}

static int ask(const struct sockaddr_in *address, const char *request)
{
    char text[500] = "";
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(fd, (const void *)address, sizeof *address) || dprintf(fd, "%s HTTP/1.1\r\n\r\n", request) < 0)
        return 1;
    if (read(fd, text, sizeof text - 1) <= 0)
        return 1;
    return puts(strrchr(text, '\n') + 1) < 0;
}

int main(int argc, char **argv)
{
    signal(SIGPIPE, SIG_IGN);
    port = (int)strtol(argv[1], NULL, 10);
    const struct sockaddr_in address = {AF_INET, htons((uint16_t)port), {htonl(INADDR_LOOPBACK)}, {0}};
    if (argc > 2)
        return ask(&address, argv[2]);

    directory = open(".", O_RDONLY);
    started = time(NULL);
    /* @start */
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (const void *)&address, sizeof address) || listen(listener, 16))
        return 1;
    for (int client; (client = accept(listener, NULL, NULL)) >= 0; close(client))
        serve(client);
    return 1;
}
