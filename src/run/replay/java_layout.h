/* The fields of HotSpot that lead to a thread's Java frames. */
#ifndef DRD_REPLAY_JAVA_LAYOUT_H
#define DRD_REPLAY_JAVA_LAYOUT_H

#include <stdbool.h>

#include "replay/hotspot.h"

#define JAVA_HAS_LINES 1 /* in JAVA_CODE_FLAGS */

/* java_layout.c has HotSpot's name of each. */
enum java_slot {
    /* threads */
    JAVA_THREADS,
    JAVA_LIST_LENGTH,
    JAVA_LIST_DATA,
    JAVA_THREAD_OS,
    JAVA_OS_PTHREAD,
    JAVA_THREAD_ANCHOR,
    JAVA_WRAPPER_ANCHOR,
    JAVA_ANCHOR_SP,
    JAVA_ANCHOR_FP,
    JAVA_ANCHOR_PC,
    JAVA_CALL_RETURN,
    /* methods */
    JAVA_RELEASE,
    JAVA_METHOD_CODE,
    JAVA_CODE_HEAD,
    JAVA_CODE_POOL,
    JAVA_CODE_FLAGS,
    JAVA_CODE_LENGTH,
    JAVA_CODE_NAME,
    JAVA_POOL_HEAD,
    JAVA_POOL_CLASS,
    JAVA_POOL_FILE,
    JAVA_CLASS_SYMBOL,
    JAVA_SYMBOL_LENGTH,
    JAVA_SYMBOL_BODY,
    /* generated code */
    JAVA_HEAPS,
    JAVA_ARRAY_LENGTH,
    JAVA_ARRAY_DATA,
    JAVA_HEAP_MEMORY,
    JAVA_HEAP_MAP,
    JAVA_HEAP_SHIFT,
    JAVA_SPACE_LOW,
    JAVA_SPACE_HIGH,
    JAVA_BLOCK_HEAD,
    JAVA_BLOB_NAME,
    JAVA_BLOB_FRAME,
    JAVA_BLOB_METHOD,
    JAVA_SAVED_PC,
    JAVA_CALLS_OFFSET,
    JAVA_CALL_SIZE,
    JAVA_CALL_OFFSET,
    JAVA_CALL_SCOPE,
    /* tables inside a compiled method, as in JDK 17 */
    JAVA_INNER_CODE,
    JAVA_INNER_CALLS_END,
    JAVA_INNER_SCOPES,
    JAVA_INNER_METHODS,
    JAVA_INNER_DEOPTIMIZER,
    /* tables outside it, as in JDK 25 */
    JAVA_OUTER_CODE,
    JAVA_OUTER_IMMUTABLE,
    JAVA_OUTER_SCOPES,
    JAVA_OUTER_MUTABLE,
    JAVA_OUTER_RELOCATIONS,
    JAVA_OUTER_DEOPTIMIZER,
    JAVA_SLOTS
};

/* False: DRD does not know this JVM's frames. The slots for the tables of a compiled method may be absent. */
bool java_frames_layout(const struct hotspot *vm, uint64_t at[JAVA_SLOTS]);

#endif
