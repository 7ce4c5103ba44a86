/* link server, link same, link new: a client sends numbered blocks for ever. With `same`, it never gets past block 5.
 */
#include <arpa/inet.h>
#include <string.h>
#include <unistd.h>

static int serve(int listener)
{
    const int client = accept(listener, NULL, NULL);
    for (int block; read(client, &block, sizeof block) == sizeof block;) {
        const long answer = block;
        if (write(client, &answer, sizeof answer) < 0) /* answers */
            return 1;
    }
    return 0;
}

static int upload(int server, int last)
{
    for (int block = 0;; block += block != last) {
        long answer;
        if (write(server, &block, sizeof block) < 0 || read(server, &answer, sizeof answer) <= 0) /* sends */
            return 1;
        usleep(100000);
    }
}

int main(int count, char **word)
{
    const struct sockaddr_in at = {AF_INET, htons(7001), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (count != 2)
        return 2;
    if (!strcmp(word[1], "server"))
        return bind(fd, (const void *)&at, sizeof at) || listen(fd, 1) || serve(fd);
    usleep(100000);
    return connect(fd, (const void *)&at, sizeof at) || upload(fd, strcmp(word[1], "same") ? -1 : 5);
}
