#include "store/lowered.h"

#include <inttypes.h>
#include <stdlib.h>

#include "util/alloc.h"
#include "util/text.h"

char *lowered_fact(const struct lowering *program, size_t programs)
{
    char *text = NULL;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (const struct lowering *p = program; p < program + programs; p++) {
        for (const struct lowering_setting *s = p->setting; s < p->setting + LOWERING_SETTINGS; s++) {
            if (s->result)
                fprintf(out, "%.47s %d %d %" PRIu64 " %" PRIu64 "\n", s->name, s->result, s->is_time, s->found, s->low);
        }
    }
    fclose(out);
    if (size)
        return text;
    free(text);
    return NULL;
}

/* Nodes may differ. A finding must name what any node had lowered, whatever the other nodes raised. */
static void setting_add(struct lowered *l, const struct lowering_setting *s)
{
    if (s->result > l->result)
        *l = (struct lowered){.result = s->result};
    for (size_t i = 0; i < l->settings; i++) {
        if (text_is(l->setting[i].name, s->name))
            return;
    }
    if (s->result == l->result && l->settings < LOWERING_SETTINGS)
        l->setting[l->settings++] = *s;
}

void lowered_read(struct lowered *out, struct store *s)
{
    char *text = store_fact_text(s, LOWERED_FACT);
    *out = (struct lowered){0};
    for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL && strchr(line, ' ');) {
        struct lowering_setting setting = {0};
        text_copy(strsep(&line, " "), setting.name, sizeof setting.name);
        setting.result = strtoul(line, &line, 10) == LOWERING_DONE ? LOWERING_DONE : LOWERING_RAISED;
        setting.is_time = strtoul(line, &line, 10);
        setting.found = strtoull(line, &line, 10);
        setting.low = strtoull(line, &line, 10);
        setting_add(out, &setting);
    }
    free(text);
}

static const char *value_text(const struct lowering_setting *s, uint64_t value, char out[TEXT_MAX])
{
    return s->is_time ? text_short_duration(value, out) : text_count(value, out, TEXT_MAX);
}

const char *lowered_text(const struct lowered *l, char out[LOWERED_TEXT])
{
    char found[TEXT_MAX], low[TEXT_MAX];
    *out = '\0';
    if (l->result == LOWERING_RAISED)
        snprintf(out, LOWERED_TEXT, "DRD lowered no setting, because the program raised %s to %s", l->setting->name,
                 value_text(l->setting, l->setting->found, found));
    for (size_t i = 0; l->result == LOWERING_DONE && i < l->settings; i++) {
        const struct lowering_setting *s = &l->setting[i];
        const char *joint = i + 1 == l->settings ? ", and" : ",";
        text_appendf(out, LOWERED_TEXT, "%s %s from %s to %s", i ? joint : "DRD lowered", s->name,
                     value_text(s, s->found, found), value_text(s, s->low, low));
    }
    return out;
}

void lowered_json(const struct lowered *l, struct json_writer *j)
{
    if (l->result != LOWERING_DONE)
        return;
    jw_put_array(j, "lowered");
    for (const struct lowering_setting *s = l->setting; s < l->setting + l->settings; s++) {
        jw_object(j);
        jw_put_string(j, "name", s->name);
        jw_put_uint(j, "from", s->found);
        jw_put_uint(j, "to", s->low);
        if (s->is_time)
            jw_put_string(j, "unit", "ns");
        jw_end(j);
    }
    jw_end(j);
}
