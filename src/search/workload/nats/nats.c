#include "workload/workload.h"

void nats_workload(const struct workload_options *o, struct chance *c)
{
    (void)c;
    cluster_configure(1, (const char *const[]){o->server, "--version", NULL});
    cluster_start(1);
    workload_sleep(SECOND);
    cluster_repair();
    workload_sleep(SECOND);
    workload_unchecked("this workload has no clients yet");
}
