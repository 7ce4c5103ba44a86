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

bool rust_is_start(const char *function)
{
    return strstr(function, "__rust_begin_short_backtrace") != NULL;
}
