/* For LD_PRELOAD: DRD writes each chunk of a run with one wrong byte, as a bad disk would. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <zstd.h>

size_t ZSTD_compress_usingDict(ZSTD_CCtx *context, void *out, size_t room, const void *in, size_t length,
                               const void *dictionary, size_t dictionary_length, int level)
{
    __typeof__(ZSTD_compress_usingDict) *real = dlsym(RTLD_NEXT, "ZSTD_compress_usingDict");
    const size_t size = real(context, out, room, in, length, dictionary, dictionary_length, level);
    if (size && size <= room)
        ((char *)out)[size / 2] ^= 1;
    return size;
}
