#include "util/installed.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/utsname.h>
#include <unistd.h>

static bool first_match(const char *pattern, char path[PATH_MAX])
{
    glob_t found;
    bool is_there = glob(pattern, 0, NULL, &found) == 0 && found.gl_pathc && realpath(found.gl_pathv[0], path);
    globfree(&found);
    return is_there;
}

bool installed_find(const char *name, char path[PATH_MAX])
{
    static const char *const place[] = {"", "/../lib/*/drd", "/../lib/drd", "/../lib64/drd"};
    char directory[PATH_MAX], pattern[PATH_MAX + 64];
    const char *shim = getenv("DRD_SHIM");
    if (shim && *shim) {
        snprintf(pattern, sizeof pattern, "%.*s%s", (int)(strrchr(shim, '/') ? strrchr(shim, '/') + 1 - shim : 0), shim,
                 name);
        return first_match(pattern, path);
    }
    ssize_t n = readlink("/proc/self/exe", directory, sizeof directory - 1);
    if (n <= 0)
        return false;
    directory[n] = 0;
    *strrchr(directory, '/') = 0;
    for (size_t i = 0; i < sizeof place / sizeof *place; i++) {
        snprintf(pattern, sizeof pattern, "%s%s/%s", directory, place[i], name);
        if (first_match(pattern, path))
            return true;
    }
    return false;
}

bool installed_drives(struct drd_error *e)
{
#ifdef __x86_64__
    (void)e;
    return true;
#elif defined __aarch64__
    /* The first address of the loader: src/injected/loader/loader.h. Kernels with shorter addresses have it nowhere. */
    void *const place = (void *)0x7e8000000000;
    const long page = sysconf(_SC_PAGESIZE);
    if (page != 4096)
        return error_set(e, DRD_EXIT_CANNOT,
                         "this kernel has pages of %ld KiB: DRD can read runs here, but needs pages of 4 KiB to "
                         "record and replay",
                         page / 1024);
    void *at = mmap(place, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
    if (at != MAP_FAILED)
        munmap(at, 4096);
    return at == place || error_set(e, DRD_EXIT_CANNOT,
                                    "this kernel's addresses have less than 48 bits: DRD can read runs here, but "
                                    "needs 48 bits to record and replay");
#else
    struct utsname u;
    return error_set(e, DRD_EXIT_CANNOT,
                     "this machine is %s: DRD can read runs here, but needs x86-64 or arm64 to record and replay",
                     uname(&u) ? "another" : u.machine);
#endif
}
