/* The threads of a JVM, from the dump that it prints on SIGQUIT. The recorder sends that signal before a timeout. */
#ifndef DRD_WAITS_JAVA_DUMP_H
#define DRD_WAITS_JAVA_DUMP_H

#include "waits/waits.h"

bool java_is_program(const char *exe);
/* Whether the frame is in a class that Maven would take for a test. */
bool java_is_test(const struct replay_frame *f);

/* Fills the waiters from the text of a dump. */
void java_dump_parse(char *text, struct waits *w);

/* Takes `w` with its process and time, reads that process's last dump, and stores the result. */
void java_dump_read(struct waits *w, struct store *s);
/* The same for the dump that DRD's agent made after the exception of this event. False: it made none. */
bool java_noted_dump_read(struct waits *w, struct store *s, uint64_t thrown);

#endif
