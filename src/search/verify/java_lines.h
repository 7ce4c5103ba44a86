/* The lines of a class file, for an outline. */
#ifndef DRD_VERIFY_JAVA_LINES_H
#define DRD_VERIFY_JAVA_LINES_H

#include <stddef.h>
#include <stdint.h>

/* A stretch of bytecode that belongs to one line. */
struct java_stretch {
    const char *function; /* "com.example.Foo.bar", also in a lambda of bar. Anonymous classes have no numbers. */
    unsigned line;
    size_t size;
    uint32_t calls; /* a hash of the names of the methods that it calls, in their order; 0: none */
};

/* Shows nothing if the class was not compiled from `source`, such as "Foo.java". The bytes may be anything. */
void java_lines_each(const uint8_t *bytes, size_t size, const char *source,
                     void (*see)(void *context, const struct java_stretch *stretch), void *context);

#endif
