/* Where the parts of CPython's objects lie, by its version: 3.11 to 3.15. */
#ifndef DRD_REPLAY_PYTHON_LAYOUT_H
#define DRD_REPLAY_PYTHON_LAYOUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Offsets in bytes. */
struct python_layout {
    uint16_t version;
    uint64_t interpreters;                                               /* of the first, in _PyRuntime */
    uint64_t interpreter_next, interpreter_threads;                      /* in PyInterpreterState */
    uint64_t thread_next, thread_id;                                     /* in PyThreadState */
    uint64_t thread_frame;                                               /* the frame that runs, or ... */
    bool has_cframe;                                                     /* ... what leads to it, by ... */
    uint64_t cframe_frame;                                               /* ... this offset */
    uint64_t frame_code, frame_previous, frame_instruction, frame_owner; /* in _PyInterpreterFrame */
    uint64_t code_file, code_qualname, code_lines, code_first_line;      /* in PyCodeObject */
    uint64_t code_first_traceable, code_instructions;                    /* the latter are its end */
    uint64_t text_ascii, text_compact;                                   /* the letters of a str of either kind */
};

/* Bytes that a frame and a code object take at most, as far as they are read. */
#define PYTHON_FRAME 96
#define PYTHON_CODE 256

/* The first words of _PyRuntime, which say of 3.13 and later what lies where: _Py_DebugOffsets. */
#define PYTHON_SAYS 57

/* False for a version that is not known, and for one without the interpreter's lock, whose frames are others. */
bool python_layout(uint16_t version, const uint64_t says[PYTHON_SAYS], struct python_layout *out);

#endif
