/* A node that dies as its argument says: "fault" or "other" at two places by SIGSEGV, or by raising the signal with
 * that number. With 0 it waits for a signal. With "quit" it exits after its first connection. It creates the file "up"
 * once it listens. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int *volatile nowhere;

static void log_append(void)
{
    *nowhere = 1;
}

static void log_truncate(void)
{
    *nowhere = 2;
}

int main(int argc, char **argv)
{
    const uint16_t port = (uint16_t)strtol(getenv("PORT") ?: "0", NULL, 10);
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (argc < 2 || bind(listener, (const struct sockaddr *)&address, sizeof address) || listen(listener, 1))
        return 2;
    close(open("up", O_CREAT | O_WRONLY, 0600));
    if (!strcmp(argv[1], "quit"))
        return accept(listener, NULL, NULL) < 0;
    if (!strcmp(argv[1], "fault"))
        log_append();
    if (!strcmp(argv[1], "other"))
        log_truncate();

    const int number = (int)strtol(argv[1], NULL, 10);
    signal(number, SIG_DFL);
    raise(number);
    return pause();
}
