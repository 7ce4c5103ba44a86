/* What a process tells the recorder about its files, and about a memory access that ends it (shim/handover.c). */
#ifndef DRD_TRACE_HANDED_H
#define DRD_TRACE_HANDED_H

#include <stdint.h>
#include <sys/stat.h>

/* A file without a build id is known by a digest, which would take each process too long. So the process records this
 * stamp, and the recorder notes the digest for it. Two builds that stand at one path in turn have different stamps.
 * Renaming or deleting the file keeps its stamp, which is never 0. */
static inline uint64_t handed_stamp(const struct stat *file)
{
    const uint64_t part[] = {file->st_ino, (uint64_t)file->st_size, (uint64_t)file->st_mtim.tv_sec,
                             (uint64_t)file->st_mtim.tv_nsec};
    uint64_t hash = 0;
    for (unsigned i = 0; i < sizeof part / sizeof *part; i++)
        hash = (hash + part[i]) * 0x9e3779b97f4a7c15u;
    return (hash & INT64_MAX) ?: 1;
}

/* The first byte of the datagram. Decimal text follows: "PROCESS ADDRESS", and for a mapped file
 * " OFFSET SIZE FREE PATH", with -1 for a size that is not known. */
#define HANDED_FAULT 0xff
/* The run keeps the text after PROCESS as the fact "bad_access_PROCESS". */
#define HANDED_FAULT_FACT "bad_access_%u"

#endif
