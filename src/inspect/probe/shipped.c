/* The probe files in shipped/ are part of the program. */
#include "probe/file.h"

#define SHIPPED(FILE)                                                                                                  \
    FILE(hashicorp, "hashicorp")                                                                                       \
    FILE(etcd, "etcd")                                                                                                 \
    FILE(nats, "nats")                                                                                                 \
    FILE(dragonboat, "dragonboat")                                                                                     \
    FILE(raft_rs, "raft-rs")                                                                                           \
    FILE(openraft_0_10, "openraft-0.10")                                                                               \
    FILE(openraft, "openraft")                                                                                         \
    FILE(libraft, "libraft")                                                                                           \
    FILE(redis_raft, "redis-raft")                                                                                     \
    FILE(willemt, "willemt")                                                                                           \
    FILE(nuraft, "nuraft")

#define INCLUDED(symbol, name)                                                                                         \
    __asm__(".pushsection .rodata\nshipped_" #symbol ": .incbin \"probe/shipped/" name ".probes\"\n"                   \
            ".byte 0\n.popsection");                                                                                   \
    extern const char shipped_##symbol[] __attribute__((visibility("hidden")));
SHIPPED(INCLUDED)

#define ROW(symbol, name) {name ".probes", shipped_##symbol},
static const struct {
    const char *name, *text;
} files[] = {SHIPPED(ROW)};

struct probe_file *probe_file_shipped(size_t i)
{
    static struct probe_file *parsed[sizeof files / sizeof *files];
    if (i >= sizeof files / sizeof *files)
        return NULL;
    if (!parsed[i] && (parsed[i] = probe_file_parse(files[i].name, files[i].text, NULL)) != NULL)
        parsed[i]->is_shipped = true;
    return parsed[i];
}
