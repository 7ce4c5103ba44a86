/* A compiler that no distribution packaged has its libraries outside /usr, and they keep their debug information. */
#ifndef DRD_UTIL_CXX_LIBRARY_H
#define DRD_UTIL_CXX_LIBRARY_H

#include "util/text.h"

/* The file is the shared standard library of C++, or the library that throws its exceptions. */
static inline bool path_is_cxx_library(const char *path)
{
    static const char *const names[] = {"libstdc++.so.", "libc++.so.", "libc++abi.so.", "libgcc_s.so.", NULL};
    return text_starts_any(text_base_name(path), names);
}

#endif
