#include "store/foreign.h"

#include <string.h>

const char *foreign_hint(const void *head, size_t length)
{
    static const struct {
        const char *magic;
        size_t length;
        const char *hint;
    } known[] = {
        {"PK\3\4", 4, ", but a zip archive: unpack it first"},
        {"\x1f\x8b", 2, ", but a compressed file: gunzip it first"},
        {"\x28\xb5\x2f\xfd", 4, ", but a compressed file: unzstd it first"},
        {"\xfd"
         "7zXZ",
         5, ", but a compressed file: unxz it first"},
        {"BZh", 3, ", but a compressed file: bunzip2 it first"},
        {"version https://git-lfs", 23, ", but a Git LFS pointer: fetch the run with `git lfs pull`"},
        {.magic = "OVSDB CLUSTER ", .length = 14, .hint = ": it is a node's database, which 'drd autopsy' reads"},
        {.magic = "PYSYNCOBJ", .length = 9, .hint = ": it is a node's journal, which 'drd autopsy' reads"},
    };
    if (!length)
        return ": the file is empty";
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (length >= known[i].length && !memcmp(head, known[i].magic, known[i].length))
            return known[i].hint;
    }
    return "";
}
