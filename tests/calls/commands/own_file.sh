#!/bin/sh
# needs: cc
# A program finds itself by /proc/self/exe when its file was moved or deleted, and its child in /proc as soon as that is started.
set -e
cat >own.c <<'END'
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static void say_link(const char *link)
{
    char path[4096] = "";
    puts(readlink(link, path, sizeof path - 1) > 0 ? strrchr(path, '/') + 1 : "no link");
    fflush(stdout);
}

static void start_child(void)
{
    char link[40], nothing;
    int started[2];
    pid_t child;
    pipe2(started, O_CLOEXEC);
    posix_spawn(&child, "/bin/sleep", NULL, NULL, (char *[]){"sleep", "60", NULL}, environ);
    close(started[1]);
    read(started[0], &nothing, 1);
    sprintf(link, "/proc/%d/exe", child);
    say_link(link);
    kill(child, SIGKILL);
    wait(NULL);
}

int main(int argc, char **argv)
{
    if (argc == 1)
        return puts("started again") < 0;
    start_child();
    if (!strcmp(argv[1], "move"))
        rename(argv[0], "moved");
    else
        unlink(argv[0]);
    say_link("/proc/self/exe");
    return execl("/proc/self/exe", "own", NULL);
}
END
for what in move delete; do
    cc -D_GNU_SOURCE -o "to_$what" own.c
    "./to_$what" $what
done
