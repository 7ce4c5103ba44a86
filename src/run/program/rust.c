#include "program/rust.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifdef HAVE_LIBIBERTY
#include <libiberty/demangle.h>
#endif

bool rust_name(const char *symbol, char *out, size_t size)
{
    bool is_rust = !strncmp(symbol, "_R", 2) || (!strncmp(symbol, "_ZN", 3) && strstr(symbol, "17h"));
#ifdef HAVE_LIBIBERTY
    char *name = is_rust ? rust_demangle(symbol, DMGL_RUST) : NULL;
    is_rust = name != NULL;
    if (name)
        snprintf(out, size, "%s", name);
    free(name);
#else
    if (is_rust)
        snprintf(out, size, "%s", symbol);
#endif
    return is_rust;
}

/* "std::fs::File::open", "<std::fs::File as std::io::Write>::write", "<&mut core::str::Chars as ...>::next". */
static bool is_of(const char *function, const char *const *crates)
{
    function += strspn(function, "<&*[( ");
    if (!strncmp(function, "mut ", 4))
        function += 4;
    for (; *crates; crates++)
        if (!strncmp(function, *crates, strlen(*crates)))
            return true;
    return false;
}

bool rust_is_library(const char *function)
{
    static const char *const crates[] = {"std::", "core::",      "alloc::",      "__rust",
                                         "rust_", "hashbrown::", "std_detect::", NULL};
    return is_of(function, crates);
}

bool rust_is_runtime(const char *function)
{
    static const char *const crates[] = {
        "tokio::", "mio::", "parking_lot", "lock_api::", "futures_", "tracing::", NULL};
    return rust_is_library(function) || is_of(function, crates) || strstr(function, " as core::ops::function::");
}

bool rust_is_dependency(const char *file)
{
    return strstr(file, "/registry/src/") || strstr(file, "/git/checkouts/");
}

bool rust_is_start(const char *function)
{
    return strstr(function, "__rust_begin_short_backtrace") != NULL;
}
