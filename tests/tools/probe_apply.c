/* probe_apply RUN [FILE]   applies a probe file, or the shipped ones, and prints who evaluated the probes */
#include <stdio.h>
#include <stdlib.h>

#include "probe/probe.h"
#include "util/textfile.h"

int main(int argc, char **argv)
{
    if (argc != 2 && argc != 3) {
        fprintf(stderr, "usage: probe_apply RUN [FILE]\n");
        return 2;
    }

    struct drd_error e = {0};
    const struct store_process *process = NULL;
    struct probe_summary summary;
    char *text = argv[2] ? textfile_read(argv[2], DRD_EXIT_USAGE, &e) : NULL;
    struct probe_request r = {store_open(argv[1], STORE_WRITE, &e), .name = argv[2], .text = text};
    const bool is_open = !e.exit_code && store_processes(r.store, &process, &r.processes, &e);
    r.process = process;
    const bool is_applied = is_open && probe_apply(&r, &summary, &e);
    if (is_applied)
        printf("%zu nodes, %zu facts, by %s\n", summary.nodes, summary.facts,
               summary.was_resident ? "the process" : "drd");
    else
        fprintf(stderr, "probe_apply: %s\n", e.message);

    store_close(r.store);
    free(text);
    return !is_applied;
}
