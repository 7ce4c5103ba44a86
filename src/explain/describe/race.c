/* The two accesses of a data race. */
#include "account/account.h"
#include "describe/beside.h"
#include "describe/describe.h"
#include "util/text.h"

static void race_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct verdict *v = x->verdict;
    const struct failure_race *race = failure_race(x->account->failure, x->account->item);
    diagnostic_title(d, CLAIM_SEEN, "data race: nothing orders these two accesses to the same memory");
    for (size_t i = 0; i < 2; i++) {
        const struct failure_access *access = &race->access[i];
        const struct replay_frame frame =
            replay_frame_at(access->place.function, access->place.file, access->place.line);
        diagnostic_place(d, &frame, failure_excerpt(v, EXCERPT_ACCESS, frame.line), "%s%s by %s", i ? "earlier " : "",
                         access->what, access->who);
    }
    diagnostic_note(d, NOTE_EVIDENCE, "the race detector reported both accesses");
}

static void place_append(struct doc *d, const struct failure_place *place)
{
    if (place->line)
        doc_append(d, " in %s  %s:%u", text_base_name(place->function), text_base_name(place->file), place->line);
}

void race_section(struct doc *d, const struct account *a)
{
    const struct failure_race *race = failure_race(a->failure, a->item);
    doc_section(d, SECTION_ORDER);
    for (size_t i = 0; race && i < 2; i++) {
        const struct failure_access *access = &race->access[i];
        doc_line(d, "%s%s by %s", i ? "earlier " : "data race: ", access->what, access->who);
        place_append(d, &access->place);

        const struct replay_frame place =
            replay_frame_at(access->place.function, access->place.file, access->place.line);
        doc_excerpt(d, excerpts_want(a->excerpts, EXCERPT_ACCESS, &place, NULL));
        if (access->started.line) {
            doc_line(d, "started")->indent = 2;
            place_append(d, &access->started);
        }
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

const struct describer race_describer = {
    .screen = race_screen,
};
