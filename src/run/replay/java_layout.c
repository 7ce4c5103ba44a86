#include "replay/java_layout.h"

static const struct hotspot_row rows[] = {
    {JAVA_THREADS, "ThreadsSMRSupport", "_java_thread_list"},
    {JAVA_LIST_LENGTH, "ThreadsList", "_length"},
    {JAVA_LIST_DATA, "ThreadsList", "_threads"},
    {JAVA_THREAD_OS, "JavaThread", "_osthread"},
    {JAVA_THREAD_OS, "Thread", "_osthread"},
    {JAVA_OS_PTHREAD, "OSThread", "_pthread_id"},
    {JAVA_THREAD_ANCHOR, "JavaThread", "_anchor"},
    {JAVA_WRAPPER_ANCHOR, "JavaCallWrapper", "_anchor"},
    {JAVA_ANCHOR_SP, "JavaFrameAnchor", "_last_Java_sp"},
    {JAVA_ANCHOR_FP, "JavaFrameAnchor", "_last_Java_fp"},
    {JAVA_ANCHOR_PC, "JavaFrameAnchor", "_last_Java_pc"},
    {JAVA_CALL_RETURN, "StubRoutines", "_call_stub_return_address"},
    {JAVA_RELEASE, "Abstract_VM_Version", "_vm_major_version"},
    {JAVA_METHOD_CODE, "Method", "_constMethod"},
    {JAVA_CODE_HEAD, "ConstMethod", NULL},
    {JAVA_CODE_POOL, "ConstMethod", "_constants"},
    {JAVA_CODE_FLAGS, "ConstMethod", "_flags"},
    {JAVA_CODE_FLAGS, "ConstMethod", "_flags._flags"},
    {JAVA_CODE_LENGTH, "ConstMethod", "_code_size"},
    {JAVA_CODE_NAME, "ConstMethod", "_name_index"},
    {JAVA_POOL_HEAD, "ConstantPool", NULL},
    {JAVA_POOL_CLASS, "ConstantPool", "_pool_holder"},
    {JAVA_POOL_FILE, "ConstantPool", "_source_file_name_index"},
    {JAVA_CLASS_SYMBOL, "Klass", "_name"},
    {JAVA_SYMBOL_LENGTH, "Symbol", "_length"},
    {JAVA_SYMBOL_BODY, "Symbol", "_body"},
    {JAVA_HEAPS, "CodeCache", "_heaps"},
    {JAVA_ARRAY_LENGTH, "GrowableArrayBase", "_len"},
    {JAVA_ARRAY_DATA, "GrowableArray<int>", "_data"},
    {JAVA_HEAP_MEMORY, "CodeHeap", "_memory"},
    {JAVA_HEAP_MAP, "CodeHeap", "_segmap"},
    {JAVA_HEAP_SHIFT, "CodeHeap", "_log2_segment_size"},
    {JAVA_SPACE_LOW, "VirtualSpace", "_low"},
    {JAVA_SPACE_HIGH, "VirtualSpace", "_high"},
    {JAVA_BLOCK_HEAD, "HeapBlock", NULL},
    {JAVA_BLOB_NAME, "CodeBlob", "_name"},
    {JAVA_BLOB_FRAME, "CodeBlob", "_frame_size"},
    {JAVA_BLOB_METHOD, "CompiledMethod", "_method"},
    {JAVA_BLOB_METHOD, "nmethod", "_method"},
    {JAVA_SAVED_PC, "nmethod", "_orig_pc_offset"},
    {JAVA_CALLS_OFFSET, "nmethod", "_scopes_pcs_offset"},
    {JAVA_CALL_SIZE, "PcDesc", NULL},
    {JAVA_CALL_OFFSET, "PcDesc", "_pc_offset"},
    {JAVA_CALL_SCOPE, "PcDesc", "_scope_decode_offset"},
    {JAVA_INNER_CODE, "CodeBlob", "_code_begin"},
    {JAVA_INNER_CALLS_END, "nmethod", "_dependencies_offset"},
    {JAVA_INNER_SCOPES, "CompiledMethod", "_scopes_data_begin"},
    {JAVA_INNER_METHODS, "nmethod", "_metadata_offset"},
    {JAVA_INNER_DEOPTIMIZER, "CompiledMethod", "_deopt_handler_begin"},
    {JAVA_OUTER_CODE, "CodeBlob", "_code_offset"},
    {JAVA_OUTER_IMMUTABLE, "nmethod", "_immutable_data"},
    {JAVA_OUTER_SCOPES, "nmethod", "_scopes_data_offset"},
    {JAVA_OUTER_MUTABLE, "CodeBlob", "_mutable_data"},
    {JAVA_OUTER_RELOCATIONS, "CodeBlob", "_relocation_size"},
    {JAVA_OUTER_DEOPTIMIZER, "nmethod", "_deopt_handler_offset"},
};

bool java_frames_layout(const struct hotspot *vm, uint64_t at[JAVA_SLOTS])
{
    hotspot_layout_read(vm, rows, sizeof rows / sizeof *rows, at);
    for (size_t slot = 0; slot < JAVA_INNER_CODE; slot++) {
        if (at[slot] == HOTSPOT_ABSENT)
            return false;
    }
#ifdef __x86_64__ /* Other processors have other frames. */
    return true;
#else
    return false;
#endif
}
