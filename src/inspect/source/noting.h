/* Notes the digests of a run's source files (store/source_digests.h), so that any copy of them can be recognized.
 *
 * These are the project's files that the programs' line tables name, and the scripts that interpreters read. A JVM
 * reads no source, so all such files of its project count. */
#ifndef DRD_SOURCE_NOTING_H
#define DRD_SOURCE_NOTING_H

/* For a finished run that is kept. Does nothing if the run has its digests, or was made elsewhere. */
void source_digests_note(const char *run);

#endif
