/* From the end of a recorded stream into the simulated world. The process was re-driven so far, as in any replay; what
 * its descriptors, peers and files are, the simulator knows from the streams (simulate/follow.h), and the stream so far
 * is in the spool. So from here on each call is asked there: first of all by each thread whether it may run. */
#include "compat/shim.h"

bool follow_wanted(void)
{
    return stream.file->follow == FOLLOW_ON;
}

void follow_begin(void)
{
    struct replay_file *f = stream.file;
    uint64_t stamp = f->follow_stamp;
    if (!start_follow())
        trace_failed("the simulated world is not there", 0, 0);
    shim_world = WORLD_LIVE;
    stream_follow_on(stamp);
    f->events = stream.events;
    __atomic_store_n(&f->state, REPLAY_GOES_ON, __ATOMIC_RELEASE);
    turns_end();
}

void follow_thread(void)
{
    if (self.followed)
        return;
    self.followed = true;
    simulated_follow();
}
