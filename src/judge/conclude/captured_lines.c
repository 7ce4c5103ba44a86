#include "conclude/captured_lines.h"

#include <unistd.h>

#include "checks/checked.h"
#include "printed/state.h"
#include "replay/recorded_file.h"
#include "runner/cargo_capture.h"
#include "store/redact.h"
#include "util/map.h"

static bool process_captures_state(struct store *s, const struct store_process *p)
{
    struct trace_event start;
    struct manifest m;
    bool captures = false;
    struct stream *stream = stream_open(s, p->number, NULL);
    if (stream && stream_next(stream, &start, NULL) > 0 && manifest_parse(&m, start.raw.data, start.raw.length, NULL)) {
        const int fd = m.objects ? recorded_file_open(s, m.program, &m.object[0].id) : -1;
        captures = cargo_captures_state(fd, m.argv, m.env);
        if (fd >= 0)
            close(fd);
        manifest_fini(&m);
    }
    stream_close(stream);
    return captures;
}

/* A script may start one program thousands of times, so only the last process of each program is read. */
static bool run_captures_state(const struct verdict *v, struct store *s)
{
    struct map programs = {0};
    bool captures = false;
    for (const struct store_process *p = v->process + v->processes; p-- > v->process && !captures;) {
        if (p->forked || !p->exe || map_get(&programs, map_text_key(p->exe)))
            continue;
        map_put(&programs, map_text_key(p->exe), &programs);
        captures = process_captures_state(s, p);
    }
    map_fini(&programs);
    return captures;
}

void captured_lines_note(struct verdict *v, struct store *s)
{
    const bool has_lines = state_summary_load(s).has_facts || verdict_gap(v, GAP_LINE_WARNING);
    const bool lacks_logs = !v->model->nodes || checked_saw_no_log(v);
    if (has_lines || !lacks_logs || !v->processes || !store_has(s, STORE_STREAMS) || !run_captures_state(v, s))
        return;
    verdict_gap_add(v, GAP_CAPTURED_LINES,
                    "Rust's test harness hides state lines; run the test with " CARGO_NO_CAPTURE);
}
