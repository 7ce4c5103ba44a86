#include "failure/frames.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "program/owner.h"
#include "util/text.h"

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

/* Of Elixir's and Erlang's own applications the file alone does not tell whose it is. */
static void mark_elixir(const char *app, struct match *out)
{
    static const char *const own[] = {"(elixir ", "(stdlib ", "(kernel ", "(ex_unit ", "(logger ", "(mix ", NULL};
    if (text_starts_any(app, own))
        out->file = (struct match_text){app, (size_t)(out->file.at + out->file.length - app)};
}

bool frame_read(const char *line, const char *previous, struct match *out)
{
    bool may_be = (strchr(" \t=#", *line) && strchr(line, ':')) || text_starts(line, "in function ") ||
                  text_starts(line, "in call from ");
    if (!may_be)
        return false;
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        if (!match_line(patterns[i], line, out))
            continue;
        if (i < GO_FRAMES) { /* the function is the line before: "kv/snap.Index(...)" */
            static const char created[] = "created by ";
            previous += strspn(previous, " \t");
            const char *end = strrchr(previous, '(');
            if (text_starts(previous, created)) { /* "created by time.goFunc in goroutine 7" */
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

bool frame_is_library(struct frame_owners *owners, struct match_text file, struct match_text function)
{
    char path[PATH_MAX];
    char name[512];
    snprintf(path, sizeof path, "%.*s", (int)file.length, file.at ? file.at : "");
    snprintf(name, sizeof name, "%.*s", function.at ? (int)function.length : 0, function.at ? function.at : "");
    const bool is_library = owner_is_library(program_owner(NULL, path, name));
    const bool was_library = frame_was_library(path, name);
    owners->has_changed |= is_library != was_library;
    return owners->is_old ? was_library : is_library;
}
