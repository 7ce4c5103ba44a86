/* Another build of one library in a replay (struct replay_file, `other_library`). The recording has the old file's
 * headers and sizes. So the records from ld.so's open of that file to its close are skipped, and the kernel answers
 * ld.so's calls on the new file. */
#include "shim/shim.h"

#include <fcntl.h>

#include "shim/door.h"
#include "trace/address_plan.h"

static long library_fd = -1; /* while ld.so has the new file open */

static void library_open(void)
{
    char path[sizeof stream.file->dir + sizeof REPLAY_OTHER_LIBRARY];
    text_append(text_append(path, path + sizeof path, stream.file->dir), path + sizeof path, REPLAY_OTHER_LIBRARY);
    library_fd = RAW(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC, 0);
    if (library_fd < 0)
        trace_failed("the new library cannot be opened", 0, (uint64_t)-library_fd);

    while (trace_peek() != SYS_close)
        trace_pass();
    trace_pass();
}

bool other_library_call(const struct call *call, long *result)
{
    const long *a = call->arg;
    if (!*stream.file->other_library || !loader_called_by_linker(call))
        return false;
    if (library_fd < 0) {
        const bool is_open = call->nr == SYS_openat && trace_peek() == SYS_openat;
        if (!is_open || !trace_maps_before_close(stream.file->other_library))
            return false;
        library_open();
        *result = library_fd;
        return true;
    }

    if (memory_maps_file(call)) {
        struct call placed = *call;
        placed.arg[0] =
            a[0] ? a[0] : (long)IMAGES_BEGIN; /* The other libraries keep their places, from the top down. */
        *result = memory_place(&placed);
        if (*result >= 0)
            cpuid_library_mapped(stream.file->other_library, call, *result);
        return true;
    }
    if (a[0] != library_fd && call->nr != SYS_getcwd) /* ld.so completes a relative path. */
        return false;
    *result = RAW(call->nr, a[0], a[1], a[2], a[3]);
    if (call->nr == SYS_close)
        library_fd = -1;
    return true;
}
