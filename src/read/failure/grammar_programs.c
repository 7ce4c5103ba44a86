/* What languages, libc, sanitizers, shells and compilers write of a program that failed. */
#include "failure/grammar.h"

#define ABORT FAILURE_ABORT
#define ASSERTION FAILURE_ASSERTION
#define EXCEPTION FAILURE_EXCEPTION
#define PANIC FAILURE_PANIC
#define RUNNER FAILURE_RUNNER
#define SANITIZER FAILURE_SANITIZER

const struct grammar_row grammar_programs[] = {
    /* Go: src/runtime/panic.go, src/testing/testing.go, the race detector, the compiler */
    {IN_ANY, "{panic: test timed out after %A}", DO_FIND, IN_GO_PANIC, PANIC, 90},
    {IN_ANY, "panic: {(%W) 0x%W}", DO_FIND, IN_GO_PANIC, PANIC, 50}, /* a value that says nothing; a log may */
    {IN_ANY, "panic: {%A} [recovered%A]", DO_FIND, IN_GO_PANIC, PANIC, 88},
    {IN_ANY, "panic: {%A}", DO_FIND, IN_GO_PANIC, PANIC, 88},
    {IN_ANY, "{fatal error: %A}", DO_FIND, IN_GO_PANIC, PANIC, 86},
    {IN_ANY, "\t{fatal error: %A}", DO_FIND, IN_GO_PANIC, PANIC, 86}, /* in a deferred call, after t.Fatal or a panic */
    {IN_GO_PANIC, " panic: %A", 0, IN_GO_PANIC, 0, 0},
    {IN_GO_PANIC, " running tests:", 0, IN_GO_RUNNING, 0, 0},
    {IN_GO_PANIC, "running tests:", 0, IN_GO_RUNNING, 0, 0},
    {IN_GO_RUNNING, " %T (%A)", DO_ADD, IN_GO_RUNNING, 0, 0},
    {IN_GO_RUNNING, "%A", DO_AGAIN, IN_GO_PANIC, 0, 0},
    {IN_ANY, "{WARNING: DATA RACE}%A", DO_FIND, IN_GO_PANIC, SANITIZER, 89},
    {IN_ANY, "# %W", 0, IN_GO_BUILD, 0, 0},
    {IN_ANY, "# %W [%W]", 0, IN_GO_BUILD, 0, 0},
    {IN_GO_BUILD, "%F:%L:%N: {%A}", DO_FIND, IN_GO_BUILD, RUNNER, 70},
    {IN_GO_BUILD, "%F:%L: {%A}", DO_FIND, IN_GO_BUILD, RUNNER, 70},

    /* Rust: since 1.73 the message stands on a line of its own */
    {IN_ANY, "thread '%T' panicked at '{%A}', %F:%L:%N", DO_FIND, IN_ANY, PANIC, 88},
    {IN_ANY, "thread '%T' panicked at %F:%L:%N:", DO_FIND, IN_RUST_PANIC, PANIC, 88},
    {IN_ANY, "thread '%T' (%N) panicked at %F:%L:%N:", DO_FIND, IN_RUST_PANIC, PANIC, 88},
    {IN_RUST_PANIC, "{%A}", DO_ADD, IN_RUST_VALUES, 0, 0},
    {IN_RUST_VALUES, " {left: %A}", DO_JOIN, IN_RUST_VALUES, 0, 0},
    {IN_RUST_VALUES, " {right: %A}", DO_JOIN, IN_ANY, 0, 0},
    {IN_ANY, "thread '%T' {has overflowed its stack}", DO_FIND, IN_ANY, PANIC, 88},
    {IN_ANY, "Error: {%A}", DO_FIND, IN_ANY, EXCEPTION, 66},
    {IN_ANY, "Caused by:", 0, IN_RUST_CAUSE, 0, 0},
    {IN_RUST_CAUSE, " %N: {%A}", DO_JOIN, IN_RUST_CAUSE, 0, 0},
    {IN_RUST_CAUSE, " {%A}", DO_JOIN, IN_ANY, 0, 0},

    /* assert() of glibc, musl, the BSDs and libstdc++; GLib; Chromium's and Abseil's CHECK */
    {IN_ANY, "%F:%L: %f: {Assertion `%A' failed.%A}", DO_FIND, IN_ANY, ASSERTION, 86},
    {IN_ANY, "%A: %F:%L: %f: {Assertion `%A' failed.%A}", DO_FIND, IN_ANY, ASSERTION, 86},
    {IN_ANY, "%F:%L: %f: {Assertion '%A' failed.%A}", DO_FIND, IN_ANY, ASSERTION, 86},
    {IN_ANY, "{Assertion failed: %A} (%F: %f: %L)", DO_FIND, IN_ANY, ASSERTION, 86},
    {IN_ANY, "{Assertion failed: %A}, function %f, file %P, line %L.", DO_FIND, IN_ANY, ASSERTION, 86},
    {IN_ANY, "%AERROR:%F:%L:%f: {assertion failed%A}", DO_FIND, IN_ANY, ASSERTION, 86},
    {IN_ANY, "%F:%L: {Assertion %A}", DO_FIND, IN_ANY, ASSERTION, 84},
    {IN_ANY, "%F:%L: %f: {Assertion %A}", DO_FIND, IN_ANY, ASSERTION, 84},
    {IN_ANY, "%A%F:%L%A {Check failed: %A}", DO_FIND, IN_ANY, ASSERTION, 84},
    {IN_ANY, "%A{Assertion failed%A}", DO_FIND, IN_ANY, ASSERTION, 78},
    {IN_ANY, "%A{assertion failed: %A}", DO_FIND, IN_ANY, ASSERTION, 72},
    {IN_ANY, "%A FATAL %F:%L: {%A}", DO_FIND, IN_ANY, ABORT, 82},

    {IN_ANY, "[%F : %L] RAW: {%A}", DO_FIND, IN_ANY, ABORT, 84}, /* Abseil, where it must not allocate */
    {IN_ANY, "%A FATAL: {%A}", DO_FIND, IN_ANY, ABORT, 64},
    {IN_ANY, "FATAL: {%A}", DO_FIND, IN_ANY, ABORT, 64},
    {IN_ANY, "fatal: {%A}", DO_FIND, IN_ANY, ABORT, 58},

    /* C++ */
    {IN_ANY, "{terminate called after throwing an instance of '%A'}", DO_FIND, IN_TERMINATE, EXCEPTION, 80},
    {IN_TERMINATE, " what(): {%A}", DO_NEW | DO_WHAT, IN_ANY, 0, 0},
    {IN_TERMINATE, " what(): {%A}", DO_REPLACE, IN_ANY, 0, 0},
    {IN_ANY, "{terminate called %A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "libc++abi: terminating %A uncaught exception of type {%A}", DO_FIND, IN_ANY, EXCEPTION, 80},

    /* glibc: malloc/malloc.c, debug/fortify_fail.c */
    {IN_ANY, "{%*%*%* %A detected %*%*%*%A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{double free or corruption%A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{free(): %A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{malloc(): %A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{realloc(): %A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{malloc_consolidate(): %A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{munmap_chunk(): %A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{corrupted size vs. prev_size%A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{corrupted double-linked list%A}", DO_FIND, IN_ANY, ABORT, 80},
    {IN_ANY, "{Fatal glibc error: %A}", DO_FIND, IN_ANY, ABORT, 80},

    /* sanitizers and valgrind */
    {IN_ANY, "==%N==ERROR: {%WSanitizer: %W on unknown address %W} %A", DO_FIND, IN_ANY, SANITIZER, 89},
    {IN_ANY, "==%N==ERROR: {%WSanitizer: %A} on %Aaddress %A", DO_FIND, IN_ANY, SANITIZER, 89},
    {IN_ANY, "==%N==ERROR: {%WSanitizer: %A}", DO_FIND, IN_ANY, SANITIZER, 89},
    {IN_ANY, "%AWARNING: {%WSanitizer: %A} (pid=%N)", DO_FIND, IN_ANY, SANITIZER, 89},
    {IN_ANY, "%AWARNING: {%WSanitizer: %A}", DO_FIND, IN_ANY, SANITIZER, 89},
    {IN_ANY, "%F:%L:%N: {runtime error: %A}", DO_FIND, IN_ANY, SANITIZER, 89},
    {IN_ANY, "SUMMARY: %WSanitizer: %A %F:%L%A in %f", DO_ADD, IN_ANY, 0, 0},
    {IN_ANY, "SUMMARY: %WSanitizer: %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "==%N==ABORTING", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "==%N== {Invalid %A}", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {Mismatched %A}", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {Conditional jump or move %A}", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {Use of uninitialised %A}", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {Syscall param %A}", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {Source and destination overlap %A}", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {Possible data race %A} at %A", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {Conflicting %A} at %A", DO_FIND, IN_ANY, SANITIZER, 87},
    {IN_ANY, "==%N== {%A are definitely lost} in %A", DO_FIND, IN_ANY, SANITIZER, 85},
    {IN_ANY, "==%N== {Process terminating with default action of signal %A}", DO_FIND, IN_ANY, ABORT, 80},

    /* Java's virtual machine, V8, CPython, Ruby, Perl, Elixir, Lua, PHP, .NET, OCaml, Zig, Swift */
    {IN_ANY, "# A fatal error has been detected by the Java Runtime Environment:", 0, IN_JVM_FATAL, 0, 0},
    {IN_ANY, "# There is {insufficient memory for the Java Runtime Environment%A}", DO_FIND, IN_ANY, ABORT, 85},
    {IN_JVM_FATAL, "# {SIG%A} at %A", DO_FIND, IN_ANY, ABORT, 85},
    {IN_JVM_FATAL, "# {Internal Error %A}", DO_FIND, IN_ANY, ABORT, 85},
    {IN_JVM_FATAL, "# {Out of Memory Error %A}", DO_FIND, IN_ANY, ABORT, 85},
    {IN_ANY, "Terminating due to {%A}", DO_FIND, IN_ANY, ABORT, 85},
    {IN_ANY, "{Error: Could not find or load main class %A}", DO_FIND, IN_ANY, EXCEPTION, 80},
    {IN_ANY, "{FATAL ERROR: %A}", DO_FIND, IN_ANY, ABORT, 85},
    {IN_ANY, "Node.js v%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "%AUnhandledPromiseRejection: %A. {The promise rejected with the reason \"%A\"}.%A", DO_NEW | DO_FIND,
     IN_ANY, EXCEPTION, 84},
    {IN_NODE_VALUE, " {%A}", DO_GO_ON | DO_ONCE, IN_NODE_VALUE, 0, 0},
    {IN_NODE_VALUE, "{%}}", DO_GO_ON | DO_ONCE, IN_ANY, 0, 0},
    {IN_ANY, "%F:%L: %WWarning: %A", DO_NOTHING, IN_PYTHON_WARNING, 0, 0},
    {IN_PYTHON_WARNING, " %A", DO_NOTHING, IN_ANY, 0, 0}, /* its line */
    {IN_ANY, "ResourceWarning: %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "{Fatal Python error: %A}", DO_FIND, IN_ANY, ABORT, 85},
    {IN_ANY, "{Timeout (%A)!}", DO_FIND, IN_ANY, ABORT, 85}, /* of faulthandler: where it stood is below */
    {IN_ANY, "%F:%L:in %f: {%A (%W)}", DO_FIND, IN_ANY, EXCEPTION, 78},
    {IN_ANY, "{%A} at %F line %L.", DO_FIND, IN_ANY, EXCEPTION, 60},
    {IN_ANY, "** (%W) {%A}", DO_FIND, IN_ANY, EXCEPTION, 78},
    {IN_ANY, "lua%A: %F:%L: {%A}", DO_FIND, IN_ANY, EXCEPTION, 78},
    {IN_ANY, "PHP Fatal error: Uncaught {%A} in %P:%L", DO_FIND, IN_ANY, EXCEPTION, 82},
    {IN_ANY, "~thrown in %P on line %L", DO_ADD, IN_ANY, 0, 0},
    {IN_ANY, "%AFatal error: {%A} in %P on line %L", DO_FIND, IN_ANY, EXCEPTION, 78},
    {IN_ANY, "Unhandled exception. {%A}", DO_FIND, IN_ANY, EXCEPTION, 80},
    {IN_ANY, "thread %N panic: {%A}", DO_FIND, IN_ANY, PANIC, 85},
    {IN_ANY, "%F:%L: Fatal error: {%A}", DO_FIND, IN_ANY, PANIC, 85},
    {IN_ANY, "{Fatal error: %A}", DO_FIND, IN_ANY, ABORT, 78},
    {IN_ANY, "%A{Out of memory: Killed process %N (%W)}%A", DO_FIND, IN_ANY, ABORT, 80},

    /* Erlang. Before OTP 26, standard output has the whole term, and standard error a copy without files and lines. */
    {IN_ANY, "%{\"init terminating in do_boot\",{%A}%}", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 85},
    {IN_ANY, "init terminating in do_boot ({%A})", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 84},
    {IN_ANY, "Runtime terminating during boot ({%A})", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 84},
    {IN_ANY, "%{\"Kernel pid terminated\",%W,\"{%A}\"%}", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 85},
    {IN_ANY, "Kernel pid terminated (%W) (\"{%A}\")", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 84},
    {IN_ANY, "Kernel pid terminated (%W) ({%A})", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 84},
    {IN_ANY, "init terminating in do_boot ({%A}", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 84}, /* cut off */
    {IN_ANY, "Runtime terminating during boot ({%A}", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 84},
    {IN_ANY, "Kernel pid terminated (%W) ({%A}", DO_NEW | DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 84},
    {IN_ANY, "Error! Failed to eval: %A", DO_NEW | DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "Crash dump is being written to: %A", DO_NEW | DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "Error in process %A with exit value:", DO_NEW, IN_ERLANG_EXIT, 0, 0},
    {IN_ERLANG_EXIT, "{%A}", DO_FIND | DO_ERLANG, IN_ANY, EXCEPTION, 9}, /* The node continues. */
    {IN_ANY, "escript: exception {%A}", DO_FIND, IN_ESCRIPT, EXCEPTION, 78},
    {IN_ESCRIPT, " in %A erl_eval:%A", DO_NEW, IN_ESCRIPT, 0, 0},
    {IN_ESCRIPT, " in %A escript:%A", DO_NEW, IN_ESCRIPT, 0, 0},
    {IN_ESCRIPT, " in function %f (%F, line %L)", DO_NEW | DO_ADD, IN_ESCRIPT, 0, 0},
    {IN_ESCRIPT, " in call from %f (%F, line %L)", DO_NEW | DO_ADD, IN_ESCRIPT, 0, 0},
    {IN_ESCRIPT, " in call from %A", DO_NEW, IN_ESCRIPT, 0, 0},
    {IN_ESCRIPT, " called as %A", DO_NEW, IN_ESCRIPT, 0, 0},
    {IN_ESCRIPT, " {%A}", DO_NEW | DO_GO_ON | DO_ONCE, IN_ESCRIPT, 0, 0}, /* a long value, or a built-in function */

    {IN_ANY, "During handling of the above exception%A", DO_CHAIN, IN_ANY, 0, 0},
    {IN_ANY, "The above exception was the direct cause%A", DO_CHAIN, IN_ANY, 0, 0},

    /* compilers and linkers */
    {IN_ANY, "%F:%L:%N: error: {%A}", DO_FIND, IN_ANY, RUNNER, 68},
    {IN_ANY, "%F:%L:%N: fatal error: {%A}", DO_FIND, IN_ANY, RUNNER, 68},
    {IN_ANY, "%F:%L: error: {%A}", DO_FIND, IN_ANY, RUNNER, 68},
    {IN_ANY, "%F(%L,%N): error %W: {%A}", DO_FIND, IN_ANY, RUNNER, 68},
    {IN_ANY, "%F:%L: {undefined reference to %A}", DO_FIND, IN_ANY, RUNNER, 68},
    {IN_ANY, "%A: {undefined reference to %A}", DO_FIND, IN_ANY, RUNNER, 68},
    {IN_ANY, "error[%W]: {%A}", DO_FIND, IN_ANY, RUNNER, 68},
    {IN_ANY, " --> %F:%L:%N", DO_ADD, IN_ANY, 0, 0},
    {IN_ANY, "%F:%L: {FAIL%A}", DO_FIND, IN_ANY, ASSERTION, 80},

    /* shells, and what only passes on that something failed */
    {IN_ANY, "%A: kill: %A", DO_NOTHING, IN_ANY, 0, 0}, /* a script cleans up what has ended */
    {IN_ANY, "%F: line %L: {%A}", DO_FIND, IN_ANY, RUNNER, 58},
    {IN_ANY, "%F: %L: {%A: not found}", DO_FIND, IN_ANY, RUNNER, 58},
    {IN_ANY, "%F: %L: {%A}", DO_FIND, IN_ANY, RUNNER, 56},
    {IN_ANY, "make%A: *** %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "ninja: build stopped%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "npm ERR!%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "--- %W", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "+++ %A", DO_NOTHING, IN_ANY, 0, 0}, /* diff: the lines that differ say it */
    {IN_ANY, "@@ -%A @@%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "npm error%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "%W exited with code %N", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "{Segmentation fault%A}", DO_FIND, IN_ANY, RUNNER, 30},
    {IN_ANY, "{Bus error%A}", DO_FIND, IN_ANY, RUNNER, 30},
    {IN_ANY, "{Illegal instruction%A}", DO_FIND, IN_ANY, RUNNER, 30},
    {IN_ANY, "{Floating point exception%A}", DO_FIND, IN_ANY, RUNNER, 30},
    {IN_ANY, "{Aborted%A}", DO_FIND, IN_ANY, RUNNER, 4}, /* the program's own last words say why */
    /* Notices of a JVM. */
    {IN_ANY, "Picked up %W: %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "NOTE: Picked up %W: %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "%A VM warning: %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: A %A method in %W has been called", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: %W has been called by %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: %A in a future release%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: %A to the maintainers of %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: Use --%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: %Allegal reflective access%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: A %A agent has been loaded dynamically%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "WARNING: If a serviceability tool %A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "SLF4J%A", DO_NOTHING, IN_ANY, 0, 0},
    {IN_ANY, "... %N more", 0, IN_ANY, 0, 0}, /* Java */
    {IN_ANY, " ... %N more", 0, IN_ANY, 0, 0},
    {IN_ANY, " ... %N common frames omitted", 0, IN_ANY, 0, 0},
    {IN_ANY, NULL, 0, IN_ANY, 0, 0},
};
