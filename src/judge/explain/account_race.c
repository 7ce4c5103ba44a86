/* RACE: both accesses of a data race. */
#include <string.h>

#include "explain/account.h"
#include "util/text.h"

static void place_append(struct account_line *l, const char *before, const struct failure_place *place)
{
    const size_t used = strlen(l->text);
    if (place->line)
        snprintf(l->text + used, sizeof l->text - used, "%s%s  %s:%u", before, text_base_name(place->function),
                 text_base_name(place->file), place->line);
}

void account_add_race(struct account *a)
{
    const struct failure_race *race = failure_race(a->failure, a->item);
    for (size_t i = 0; race && i < 2; i++) {
        const struct failure_access *access = &race->access[i];
        struct account_line *l = account_add_line(a, i ? SECTION_CONTINUED : SECTION_RACE, "");
        if (!l)
            return;
        snprintf(l->text, sizeof l->text, "%s%s by %s", i ? "earlier " : "", access->what, access->who);
        place_append(l, " in ", &access->place);

        const struct replay_frame place =
            replay_frame_at(access->place.function, access->place.file, access->place.line);
        account_add_excerpt(a, EXCERPT_ACCESS, &place, NULL);

        l = access->started.line ? account_add_line(a, SECTION_CONTINUED, "") : NULL;
        if (l)
            place_append(l, "  started in ", &access->started);
    }
}

static void place_json(struct json_writer *j, const struct failure_place *place)
{
    jw_put_text(j, "function", place->function);
    jw_put_text(j, "file", place->file);
    jw_put_known(j, "line", place->line);
}

void account_race_json(const struct account *a, struct json_writer *j)
{
    const struct failure_race *race = failure_race(a->failure, a->item);
    if (!race)
        return;

    jw_put_array(j, "race");
    for (const struct failure_access *access = race->access; access < race->access + 2; access++) {
        jw_object(j);
        jw_put_string(j, "access", access->what);
        jw_put_string(j, "by", access->who);
        place_json(j, &access->place);
        jw_put_object(j, "started");
        place_json(j, &access->started);
        jw_end(j);
        jw_end(j);
    }
    jw_end(j);
}
