/* One tracer serves all questions of a command about a process. tracer_close keeps the tracer with its checkpoints, and
 * the next tracer_open returns it at TRACER_BEGIN. The stream is then staged only once, and tracer_goto resumes from a
 * checkpoint near its event. DRD_SLOW=tracers switches this off. */
#ifndef DRD_TRACER_KEEP_H
#define DRD_TRACER_KEEP_H

#include "store/run.h"

/* From now on, a tracer of this run may be kept, until the run is closed. That holds for one run at a time. */
void tracer_keep_begin(const struct run *run);

#endif
