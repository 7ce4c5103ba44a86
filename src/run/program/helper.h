/* Functions that report a failure on behalf of their caller. No other file decides which these are.
 *
 * Only names tell, so the answer is a hint: whoever skips such a frame also shows it. */
#ifndef DRD_PROGRAM_HELPER_H
#define DRD_PROGRAM_HELPER_H

enum helper_kind {
    HELPER_NONE,
    HELPER_LOGGER,    /* a part of a logger whose name does not say that it ends the program */
    HELPER_FATAL,     /* Panicf, log_fatal, die */
    HELPER_ASSERTION, /* must, require_ok, panicIf */
    HELPER_RETRY,
    HELPER_MOCK,
};

/* `function` is spelled as a stack trace or a symbol table has it, in any language. Each text may be empty. */
enum helper_kind helper_kind(const char *path, const char *function);

#endif
