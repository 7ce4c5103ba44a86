#include "failure/frames.h"

#include <string.h>

#define GO_FRAMES 4 /* of these ... */
#define INLINED 2   /* ... and this could be other text, too */
static const char *const patterns[] = {
    "\t%P:%L +0x%W",            /* Go */
    "\t%P:%L +0x%W fp=%A",      /* of the runtime itself */
    "\t%F:%L",                  /* Go, of a function that is part of its caller */
    " %F:%L +0x%W",             /* Go's race detector */
    " at %f(%F:%L)",            /* Java */
    " at %f (%P:%L:%N)",        /* JavaScript */
    " at %F:%L:%N",             /* JavaScript, Rust */
    " at %f in %P:line %L",     /* .NET */
    " #%N 0x%W in %f %F:%L",    /* sanitizers, by gcc */
    " #%N 0x%W in %f %F:%L:%N", /* and by clang */
    " #%N %f %F:%L (%A)",       /* ThreadSanitizer */
    " #%N %f %F:%L:%N (%A)",
    " %f(%F:%L)",                 /* JUnit 5's summary */
    "==%N== at 0x%W: %f (%F:%L)", /* valgrind */
    "==%N== by 0x%W: %f (%F:%L)",
    " ❯ %f %F:%L:%N", /* Vitest */
    " ❯ %F:%L:%N",
    " from %F:%L:in %f", /* Ruby */
    " %F:%L:in %f",
    " (%A) %F:%L: %f", /* Elixir */
    " %F:%L: %f/%N",
    "in function %f (%F, line %L)", /* Erlang */
    "in call from %f (%F, line %L)",
    "#%N %A in %f (%A) at %F:%L", /* gdb */
    "#%N %f (%A) at %F:%L",
    "#%N %P(%L): %f", /* PHP */
};

static bool begins(const char *text, const char *word)
{
    return strncmp(text, word, strlen(word)) == 0;
}

/* Of Elixir's and Erlang's own applications the file alone does not tell whose it is. */
static void mark_elixir(const char *app, struct match *out)
{
    static const char *const own[] = {"(elixir ", "(stdlib ", "(kernel ", "(ex_unit ", "(logger ", "(mix "};
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
        if (begins(app, own[i]))
            out->file = (struct match_text){app, (size_t)(out->file.at + out->file.length - app)};
    }
}

bool frame_read(const char *line, const char *previous, struct match *out)
{
    bool may_be =
        (strchr(" \t=#", *line) && strchr(line, ':')) || begins(line, "in function ") || begins(line, "in call from ");
    if (!may_be)
        return false;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        if (!match_line(patterns[i], line, out))
            continue;
        if (i < GO_FRAMES) { /* the function is the line before: "kv/snap.Index(...)" */
            static const char created[] = "created by ";
            previous += strspn(previous, " \t");
            const char *end = strrchr(previous, '(');
            if (begins(previous, created)) { /* "created by time.goFunc in goroutine 7" */
                previous += sizeof created - 1;
                end = previous + strcspn(previous, " ");
            }
            if (!end || end < previous)
                return i != INLINED;
            out->function = (struct match_text){previous, (size_t)(end - previous)};
        }
        const char *app = line + strspn(line, " "); /* "(stdlib 4.2) gen_server.erl:1123: ..." */
        if (*app == '(' && out->file.at > app)
            mark_elixir(app, out);
        return true;
    }
    return false;
}

static bool has(const char *text, size_t length, const char *const *words)
{
    for (; *words; words++) {
        if (memmem(text, length, *words, strlen(*words)))
            return true;
    }
    return false;
}

/* A function of Go's own packages, wherever the toolchain lies: "time.goFunc" in "/opt/go/1.22/src/time/sleep.go", or
 * in "time/sleep.go" with -trimpath. */
static bool is_go_standard(const char *file, size_t length, const char *function, size_t function_length)
{
    static const char packages[] =
        " archive bufio bytes cmp compress container context crypto database debug embed encoding errors expvar flag "
        "fmt go hash html image index internal io iter log maps math mime net os path plugin reflect regexp runtime "
        "slices sort strconv strings sync syscall testing text time unicode unique weak ";
    static const char source[] = "/src/";
    const char *slash = memrchr(function, '/', function_length);
    const char *from = slash ? slash : function;
    const char *dot = memchr(from, '.', (size_t)(function + function_length - from));
    const char *folder_end = memrchr(file, '/', length);
    char first[24] = " ";
    size_t path = dot ? (size_t)(dot - function) : 0, word = 0;
    while (word < path && function[word] != '/')
        word++;
    if (!word || word + 3 > sizeof first || !folder_end || (size_t)(folder_end - file) < path)
        return false;
    memcpy(first + 1, function, word);
    first[word + 1] = ' ';
    const size_t before = (size_t)(folder_end - file) - path, mark = sizeof source - 1;
    bool is_there = !before || (before >= mark && !memcmp(file + before - mark, source, mark));
    return is_there && !memcmp(file + before, function, path) && strstr(packages, first);
}

bool frame_is_library(const char *file, size_t length, const char *function, size_t function_length)
{
    static const char *const files[] = {"/usr/lib/",       "/usr/include/",
                                        "/usr/share/",     "/usr/local/go/",
                                        "/usr/local/lib/", "/go-1.",
                                        "/pkg/mod/",       "/src/testing/",
                                        "/src/runtime/",   "_testmain.go",
                                        "testing.go",      "runtime/panic.go",
                                        "site-packages/",  "dist-packages/",
                                        "/lib/python",     "<frozen ",
                                        "node:",           "node_modules/",
                                        "/rustc/",         ".cargo/registry",
                                        "library/std/",    "library/core/",
                                        "/sysdeps/",       "../csu/",
                                        "libsanitizer/",   "compiler-rt/",
                                        "/gems/",          "eunit_",
                                        "test_server.erl", "(ex_unit",
                                        "(elixir ",        "(stdlib ",
                                        "(kernel ",        "(logger ",
                                        "(mix ",           "vg_replace_malloc.c",
                                        "vgpreload",       "/asan_",
                                        "/tsan_",          "sanitizer_common",
                                        "<built-in",       "/bits/",
                                        "./nptl/",         "./stdlib/",
                                        "./assert/",       NULL};
    static const char *const functions[] = {"java.",
                                            "javax.",
                                            "jdk.",
                                            "sun.",
                                            "junit.",
                                            "org.testng.",
                                            "org.hamcrest.",
                                            "org.assertj.",
                                            "org.apache.maven.",
                                            "org.gradle.",
                                            "org.opentest4j.",
                                            "com.google.common.truth",
                                            "org.mockito.",
                                            "scala.",
                                            "org.scalatest.",
                                            "kotlin.",
                                            "worker.org.gradle",
                                            "com.intellij.",
                                            NULL};
    if (has(file, length, files))
        return true;
    if (!function)
        return false;
    if (is_go_standard(file, length, function, function_length))
        return true;
    const char *slash = memchr(function, '/', function_length); /* "java.base/java.util.ArrayList.get" */
    if (slash && slash[1]) {
        function_length -= (size_t)(slash + 1 - function);
        function = slash + 1;
    }
    for (const char *const *word = functions; *word; word++) {
        bool is_start = strlen(*word) <= function_length && !memcmp(function, *word, strlen(*word));
        if (is_start || (!strcmp(*word, "junit.") && memmem(function, function_length, "org.junit.", 10)))
            return true;
    }
    return false;
}
