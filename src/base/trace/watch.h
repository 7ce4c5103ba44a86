/* The variables of --watch-state: docs/dev/watch.md. */
#ifndef DRD_TRACE_WATCH_H
#define DRD_TRACE_WATCH_H

#define WATCH_VARIABLE "DRD_WATCH_STATE" /* The setting: WATCH_GUESS, or the user's file as the hooks read it. */
#define WATCH_GUESS "guess"
#define WATCH_PYTHON_VARIABLE "DRD_WATCH_PYTHON" /* The path of the hook, which belongs into PYTHONPATH. */

#endif
