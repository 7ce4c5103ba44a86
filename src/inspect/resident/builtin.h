/* Precedes each file of the image. The compiler may call no function of the C library on its own there, since the image
 * might lack it. These it may still expand. */
#ifndef DRD_RESIDENT_BUILTIN_H
#define DRD_RESIDENT_BUILTIN_H

#include <string.h>

#define memcpy(...) __builtin_memcpy(__VA_ARGS__)
#define memset(to, byte, size) __builtin_memset(to, byte, size)
#define strlen(text) __builtin_strlen(text)

#endif
