/* The probe files in shipped/ are part of the program. */
#include "probe/file.h"

#define SHIPPED(FILE) FILE(hashicorp) FILE(etcd) FILE(nats)

#define INCLUDED(name)                                                                                                 \
    __asm__(".pushsection .rodata\nshipped_" #name ": .incbin \"probe/shipped/" #name ".probes\"\n"                    \
            ".byte 0\n.popsection");                                                                                   \
    extern const char shipped_##name[] __attribute__((visibility("hidden")));
SHIPPED(INCLUDED)

#define ROW(name) {#name ".probes", shipped_##name},
static const struct {
    const char *name, *text;
} files[] = {SHIPPED(ROW)};

struct probe_file *probe_file_shipped(size_t i)
{
    return i < sizeof files / sizeof *files ? probe_file_parse(files[i].name, files[i].text, NULL) : NULL;
}
