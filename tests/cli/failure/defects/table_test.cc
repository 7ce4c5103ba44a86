#include <cassert>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>

int table_size(const int *size);
void table_compact(const int *size);

static void on_abort(int)
{
    fputs("Abort, flushed all loggers safely.\n", stderr);
    _Exit(1);
}

static void result_report(bool has_failed)
{
    if (has_failed)
        abort();
}

static int size_check(int size)
{
    if (size == 3)
        return 0;
    printf("\n        time: 12:00:01.500\n      thread: 2a1f\n          in: %s()\n          at: %s:%d\n", __func__,
           __FILE__, __LINE__);
    printf("    value of: size\n    expected: 3\n      actual: %d\n", size);
    fflush(stdout);
    return -1;
}

int main(int, char **argv)
{
    const std::string test = argv[1];
    const int size = -1;
    if (test == "fault")
        table_compact(nullptr);
    if (test == "assertion")
        table_compact(&size);
    if (test == "null")
        return table_size(nullptr);
    assert(test != "own");
    signal(SIGABRT, on_abort);
    result_report(size_check(size));
}
