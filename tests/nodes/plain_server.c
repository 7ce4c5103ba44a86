/* A server that speaks no Raft, for tests of the timeline. Its arguments are steps, which it takes in order:
 *
 *   listen PORT      retries for 0.3 s, then exits with an error and a usage text
 *   load FILE        the same if the file exists and has fewer than 100 bytes
 *   write FILE       appends 100 bytes        sync FILE    the same, with fsync
 *   log LEVEL TEXT   a line on standard error; with the step `logfile FILE` before it, in that file
 *   get PORT         one HTTP request         sleep MS     exit STATUS
 *   serve STATUS     answers HTTP requests until it is killed */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define RECORD_SIZE 100

static int listener = -1, log_file = STDERR_FILENO;

static void give_up(const char *what, const char *name, const char *why)
{
    fprintf(stderr, "Error: %s %s: %s\n", what, name, why);
    fputs("Usage:\n  plain_server STEP...\n\n  -v   print more\n", stderr);
    exit(1);
}

static int number(const char *text)
{
    return (int)strtol(text, NULL, 10);
}

static struct sockaddr_in address_of(const char *port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons((uint16_t)number(port)), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

static void step_listen(const char *port)
{
    const struct sockaddr_in address = address_of(port);
    listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    for (int tries = 1; bind(listener, (const struct sockaddr *)&address, sizeof address) != 0; tries++) {
        if (tries == 4)
            give_up("listen on", port, strerror(errno));
        usleep(100000);
    }
    listen(listener, 8);
}

static void step_load(const char *path)
{
    char record[RECORD_SIZE];
    const int file = open(path, O_RDONLY);
    if (file < 0)
        return;
    if (read(file, record, sizeof record) != sizeof record)
        give_up("load", path, "short read");
    close(file);
}

static void step_write(const char *path, int syncs)
{
    static const char record[RECORD_SIZE] = {1};
    const int file = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (write(file, record, sizeof record) == sizeof record && syncs)
        fsync(file);
    close(file);
}

static void step_log(const char *level, const char *text)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    dprintf(log_file, "2026/01/02 03:04:%02d [%s] %s\n", (int)(now.tv_sec % 60), level, text);
}

static void step_get(const char *port)
{
    char response[200];
    const struct sockaddr_in address = address_of(port);
    const int peer = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(peer, (const struct sockaddr *)&address, sizeof address) == 0) {
        dprintf(peer, "GET /state HTTP/1.0\r\n\r\n");
        while (read(peer, response, sizeof response) > 0)
            continue;
    }
    close(peer);
}

static void step_serve(const char *status)
{
    char request[200];
    for (int peer; (peer = accept(listener, NULL, NULL)) >= 0; close(peer)) {
        if (read(peer, request, sizeof request) > 0)
            dprintf(peer, "HTTP/1.0 %s Reason\r\n\r\nwrong cluster\n", status);
    }
}

int main(int argc, char **argv)
{
    for (int i = 1; i + 1 < argc; i += 2) {
        const char *step = argv[i], *value = argv[i + 1];
        if (!strcmp(step, "listen"))
            step_listen(value);
        else if (!strcmp(step, "load"))
            step_load(value);
        else if (!strcmp(step, "write") || !strcmp(step, "sync"))
            step_write(value, *step == 's');
        else if (!strcmp(step, "logfile"))
            log_file = open(value, O_WRONLY | O_CREAT | O_APPEND, 0600);
        else if (!strcmp(step, "log") && i + 2 < argc)
            step_log(value, argv[++i + 1]);
        else if (!strcmp(step, "get"))
            step_get(value);
        else if (!strcmp(step, "sleep"))
            usleep((useconds_t)number(value) * 1000);
        else if (!strcmp(step, "serve"))
            step_serve(value);
        else
            return strcmp(step, "exit") ? 2 : number(value);
    }
    return 0;
}
