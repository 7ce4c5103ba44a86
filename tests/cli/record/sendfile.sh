#!/bin/sh
# Bytes that sendfile(2) sends are part of a message, when recorded and when simulated.
#   sendfile.sh BUILD SCRATCH
corpus=$(cd "$(dirname "$0")/../../fuzz/corpus" && pwd)
. "$(dirname "$0")/../lib.sh"

# The file existed before the run. It holds what a leader of libraft once sent on a connection.
tail -c +3 "$corpus/libraft/cowsql_0.22.1_leader" >messages
cat >relay.c <<'END'
#include <fcntl.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int count, char **word)
{
    static char buffer[1 << 20];
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    int server = socket(AF_INET, SOCK_STREAM, 0);
    if (count != 2 || bind(server, (void *)&address, size) || listen(server, 1) || getsockname(server, (void *)&address, &size))
        return 2;
    if (fork() == 0) {
        int peer = accept(server, NULL, NULL);
        while (read(peer, buffer, sizeof buffer) > 0)
            continue;
        return 0;
    }

    int client = socket(AF_INET, SOCK_STREAM, 0), file = open("messages", O_RDONLY);
    off_t offset = 0;
    if (connect(client, (void *)&address, size))
        return 2;
    if (!strcmp(word[1], "write") && write(client, buffer, read(file, buffer, sizeof buffer)) <= 0)
        return 2;
    for (size_t piece = 8; strcmp(word[1], "write"); piece *= 9) {
        if (sendfile(client, file, strcmp(word[1], "offset") ? NULL : &offset, piece) <= 0)
            break;
    }
    close(client);
    return wait(NULL) < 0;
}
END
cc -o relay relay.c

# sent COMMAND HOW: prints the messages that DRD read at the sender.
sent() {
    rm -f run.drd
    expect 0 "$drd" "$1" -o run.drd -- ./relay "$2"
    expect 0 "$drd" replay run.drd
    "$drd" log --all run.drd | grep -o 'sends [^;]*'
}

sent record write >wanted
[ "$(wc -l <wanted)" -gt 50 ] || wrong "too few messages were read without sendfile"
for command in record simulate; do
    for how in offset position; do
        sent $command $how >got
        cmp -s wanted got || wrong "$command, $how: $(diff wanted got | head -n 4)"
    done
done
leave
