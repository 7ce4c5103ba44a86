/* The replay that finds a crash's site, and the stored result. */
#include "crash/crash_site.h"

#include <stdlib.h>

#include "crash/last_output.h"
#include "replay/improve.h"
#include "replay/stack.h"
#include "source/files.h"
#include "source/statement.h"
#include "store/derived.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/json_read.h"

#define VERSION 1
#define KEY_SIZE 32

static const char *key_of(uint32_t process, char out[KEY_SIZE])
{
    snprintf(out, KEY_SIZE, "crash_site_%u", process);
    return out;
}

bool crash_site_load(struct crash_site *out, struct store *s, uint32_t process)
{
    char key[KEY_SIZE];
    char *text = store_fact_text(s, key_of(process, key));
    json_t *stored = json_loads(text, 0, NULL);
    const bool is_stored = jr_uint(stored, "version") == VERSION;
    *out = (struct crash_site){0};
    if (is_stored && jr_bool(stored, "found")) {
        out->process = process;
        out->event = jr_uint(stored, "event");
        out->place =
            replay_frame_at(jr_text(stored, "function"), jr_text(stored, "file"), (unsigned)jr_uint(stored, "line"));
        jr_text_copy(stored, "object", out->place.object, sizeof out->place.object);
        out->place.offset = jr_uint(stored, "offset");
        out->is_fault = jr_bool(stored, "fault");
        out->is_assertion = jr_bool(stored, "assertion");
        jr_text_copy(stored, "message", out->message, sizeof out->message);
        out->message_event = jr_uint(stored, "message_event");
        jr_text_copy(stored, "identity", out->identity, sizeof out->identity);
        out->statement =
            (struct statement_mark){(uint32_t)jr_uint(stored, "statement"), (uint32_t)jr_uint(stored, "shape")};
    }
    json_decref(stored);
    free(text);
    return is_stored;
}

bool crash_site_is_due(struct store *s, uint32_t process)
{
    char key[KEY_SIZE];
    struct crash_site stored;
    return !crash_site_load(&stored, s, process) || result_can_improve(s, key_of(process, key), source_aid_is_here);
}

static void site_store(const struct crash_site *site, struct store *s, uint32_t process)
{
    struct derived_json json;
    struct json_writer *j = derived_json_begin(&json, "");
    jw_object(j);
    jw_put_uint(j, "version", VERSION);
    jw_put_bool(j, "found", site->process);
    jw_put_uint(j, "event", site->event);
    jw_put_string(j, "function", site->place.function);
    jw_put_string(j, "file", site->place.file);
    jw_put_uint(j, "line", site->place.line);
    jw_put_string(j, "object", site->place.object);
    jw_put_uint(j, "offset", site->place.offset);
    jw_put_bool(j, "fault", site->is_fault);
    jw_put_bool(j, "assertion", site->is_assertion);
    jw_put_string(j, "message", site->message);
    jw_put_uint(j, "message_event", site->message_event);
    jw_put_string(j, "identity", site->identity);
    jw_put_uint(j, "statement", site->statement.text);
    jw_put_uint(j, "shape", site->statement.shape);
    jw_end(j);
    char key[KEY_SIZE];
    derived_json_store(&json, s, key_of(process, key));
}

struct seeking {
    struct last_output output;
    int status;
    struct crash_site site;
    bool is_stack_full; /* A recursion overflows its stack at any line. */
};

static void stack_see(void *context, const struct stack *stack)
{
    struct seeking *k = context;
    k->is_stack_full = stack->frames == FRAMES_MAX;
    if (!crash_site_place(&k->site, stack, &k->output, k->status))
        k->site = (struct crash_site){0};
}

bool crash_site_seek(const struct run *run, const struct store_process *p, int status)
{
    struct seeking k = {.status = status};
    last_output_read(&k.output, run->store, p, status);
    /* A replay that fails here may succeed on another machine, so the run stores no failure. */
    const bool is_seen = replay_frames_visit(run, p->number, k.output.event, stack_see, &k);
    if (is_seen) {
        if (!k.is_stack_full)
            k.site.statement = statement_read(run->store, p, &k.site.place);
        site_store(&k.site, run->store, p->number);
    }
    last_output_fini(&k.output);
    return is_seen && k.site.process && !crash_site_is_due(run->store, p->number);
}
