/* The file has a line of JSON for the round, and then one for each try that has ended. Each line also has the counts.
 */
#include "explore/sweep.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "explore/search.h"
#include "util/alloc.h"
#include "util/json.h"
#include "util/json_read.h"
#include "util/text.h"

static void path_make(const struct search *s, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%.4000s/sweep", s->directory);
}

static FILE *file_open(const struct search *s, const char *mode)
{
    char path[PATH_MAX];
    path_make(s, path);
    return fopen(path, mode);
}

void sweep_file_remove(const struct search *s)
{
    char path[PATH_MAX];
    path_make(s, path);
    unlink(path);
}

uint64_t sweep_try_key(const struct sweep_try *t)
{
    return map_pair_key(t->ns, (uint64_t)t->first << 32 | t->count << 8 | t->kind);
}

static uint32_t item_of(const json_t *list, size_t index)
{
    return (uint32_t)json_integer_value(json_array_get(list, index));
}

static void round_read(struct sweep *w, const json_t *line)
{
    const json_t *list = json_object_get(line, "places");
    w->seed = jr_wide_uint(line, "seed");
    w->plan = xstrdup(jr_text(line, "plan"));
    for (size_t i = 0; i < json_array_size(list) && i < SWEEP_PLACES_MOST; i++) {
        const json_t *item = json_array_get(list, i);
        const char *name = json_string_value(json_array_get(item, 0));
        struct sweep_place *p = ARRAY_ADD(w->places.place, w->places.count);
        *p = (struct sweep_place){"", item_of(item, 1), item_of(item, 2), item_of(item, 3), item_of(item, 4)};
        text_copy(name ? name : "", p->name, sizeof p->name);
    }
}

static void line_read(struct search *s, const json_t *line)
{
    struct sweep *w = &s->sweep;
    w->surveys = jr_wide_uint(line, "surveys");
    w->vain = (unsigned)jr_wide_uint(line, "vain");
    w->uncounted = jr_wide_uint(line, "uncounted");
    w->has_raft = jr_bool(line, "raft");
    /* The places of a round are ranked for one check. */
    if (strcmp(jr_text(line, "check"), s->options.check ? s->options.check : "") != 0)
        return;

    s->is_swept = jr_bool(line, "swept");
    if (!w->plan && json_object_get(line, "places"))
        round_read(w, line);
    const struct sweep_try t = {(enum sweep_kind)jr_wide_uint(line, "kind"), (uint32_t)jr_wide_uint(line, "first"),
                                (uint32_t)jr_wide_uint(line, "count"), jr_wide_uint(line, "ns")};
    const uint64_t result = jr_wide_uint(line, "result");
    if (result > SWEEP_RUNNING && result < SWEEP_RESULTS)
        map_put(&w->result, sweep_try_key(&t), (void *)(uintptr_t)result);
}

void sweep_file_read(struct search *s)
{
    FILE *in = file_open(s, "re");
    if (!in)
        return;
    char *text = NULL;
    size_t size = 0;
    while (getline(&text, &size, in) > 0) {
        json_t *line = json_loads(text, 0, NULL);
        if (line)
            line_read(s, line);
        json_decref(line);
    }
    free(text);
    fclose(in);
}

static FILE *line_begin(struct json_writer *j, const struct search *s, const char *mode)
{
    FILE *out = file_open(s, mode);
    if (!out)
        return NULL;
    jw_init(j, out);
    jw_object(j);
    jw_put_uint(j, "surveys", s->sweep.surveys);
    jw_put_uint(j, "vain", s->sweep.vain);
    jw_put_uint(j, "uncounted", s->sweep.uncounted);
    jw_put_bool(j, "raft", s->sweep.has_raft);
    jw_put_bool(j, "swept", s->is_swept);
    jw_put_string(j, "check", s->options.check ? s->options.check : "");
    return out;
}

bool sweep_file_write_round(const struct search *s)
{
    const struct sweep *w = &s->sweep;
    struct json_writer j;
    FILE *out = line_begin(&j, s, "we");
    if (!out)
        return false;
    jw_put_uint(&j, "seed", w->seed);
    jw_put_string(&j, "plan", w->plan);
    jw_put_array(&j, "places");
    for (size_t i = 0; i < w->places.count; i++) {
        const struct sweep_place *p = &w->places.place[i];
        jw_array(&j);
        jw_string(&j, p->name);
        jw_uint(&j, p->process);
        jw_uint(&j, p->visit);
        jw_uint(&j, p->rank);
        jw_uint(&j, p->group);
        jw_end(&j);
    }
    jw_end(&j);
    jw_end(&j);
    return !fclose(out);
}

bool sweep_file_append(const struct search *s, const struct sweep_try *t)
{
    struct json_writer j;
    FILE *out = line_begin(&j, s, "ae");
    if (!out)
        return false;
    if (t) {
        jw_put_uint(&j, "kind", t->kind);
        jw_put_uint(&j, "first", t->first);
        jw_put_uint(&j, "count", t->count);
        jw_put_uint(&j, "ns", t->ns);
        jw_put_uint(&j, "result", (uintptr_t)map_get(&s->sweep.result, sweep_try_key(t)));
    }
    jw_end(&j);
    return !fclose(out);
}
