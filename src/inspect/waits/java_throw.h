/* The exceptions that a replayed HotSpot JVM creates. */
#ifndef DRD_WAITS_JAVA_THROW_H
#define DRD_WAITS_JAVA_THROW_H

#include "replay/hotspot.h"
#include "tracer/inspector.h"

#define JAVA_THROW_FUNCTION "JVM_FillInStackTrace" /* The constructor of each Throwable calls it. */
#define JAVA_CLASS_NAME 200

/* Where the JVM keeps the names of classes. */
struct java_layout {
    uint64_t base, shift;        /* addresses of the values that expand a compressed class pointer */
    uint64_t name, length, body; /* offsets in a Klass and in a Symbol */
};

/* `table` is the address of HOTSPOT_FIELDS. False: this JVM is not understood. */
bool java_layout_read(struct inspector *in, uint64_t table, struct java_layout *out);
/* At the start of JAVA_THROW_FUNCTION: the exception's class without its package. "" if it cannot be read. */
void java_thrown_class(struct inspector *in, const struct java_layout *layout, char out[JAVA_CLASS_NAME]);

#endif
