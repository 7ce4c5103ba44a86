// store FAILURE HANDLER: a comment names each line that DRD should show.
#include <cassert>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <unistd.h>

static std::string failure, handler;

struct Logger {
    FILE *out = stderr;
    int *count = nullptr;

    void emit(const char *text, bool ends) const
    {
        fprintf(out, "%s\n", text);
        if (ends)
            abort(); // info
    }
    void fatal(const char *text) const { emit(text, true); }
    void info(const char *text) const { emit(text, true); }
    void panic() const
    {
        ++*count; // broken
    }
};

static void on_crash(int number)
{
    fprintf(stderr, "flushing after signal %d\n", number);
    if (handler == "exits")
        _exit(3);
    signal(number, SIG_DFL);
    raise(number);
}

static void on_reload(int)
{
    abort(); // reload
}

static void must(bool holds)
{
    assert(holds);
}

static void compact(const Logger &logger, int *index)
{
    if (failure == "abort")
        abort(); // abort
    if (failure == "fatal")
        logger.fatal("nothing to compact"); // fatal
    if (failure == "must")
        must(index != nullptr); // must
    if (failure == "info")
        logger.info("compacting");
    if (failure == "broken")
        logger.panic();
    if (failure == "reload")
        raise(SIGHUP);
    *index = 1; // fault
}

int main(int, char **argv)
{
    failure = argv[1];
    handler = argv[2];
    signal(SIGHUP, on_reload);
    if (handler != "none") {
        signal(SIGABRT, on_crash);
        signal(SIGSEGV, on_crash);
    }
    compact(Logger(), nullptr);
}
