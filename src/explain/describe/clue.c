/* What system calls, settings and logs show about a failure, beside Raft's messages. */
#include "describe/beside.h"
#include "describe/describe.h"
#include "screen/parts.h"
#include "stall/stall.h"

static const struct {
    enum section section;
    enum claim_evidence evidence; /* that these clues caused the failure */
    const char *key;              /* in JSON */
} clue_names[CLUE_SECTIONS] = {
    [CLUE_CAUSE] = {SECTION_CAUSE, CLAIM_SEEN, "likely"},
    [CLUE_POSSIBLE] = {SECTION_POSSIBLE, CLAIM_POSSIBLE, "possible"},
    [CLUE_SLOW] = {SECTION_SLOW, CLAIM_POSSIBLE, "slow"},
    [CLUE_SAID] = {SECTION_SAID, CLAIM_POSSIBLE, "said"},
    [CLUE_WARNINGS] = {SECTION_SAID, CLAIM_POSSIBLE, "warnings"},
    [CLUE_ADDRESSES] = {SECTION_POSSIBLE, CLAIM_POSSIBLE, "addresses"},
};

/* ---- the first screen ---- */

static void clue_screen(struct diagnostic *d, const struct explanation *x, const struct claim *claim)
{
    (void)claim;
    const struct verdict *v = x->verdict;
    reasons_describe(d, v, &v->clues->section[CLUE_CAUSE], CLAIM_SEEN);
    diagnostic_add_exit_files(d, x);
}

/* ---- the sections ---- */

/* The same list without its last lines. It owns nothing. */
static struct reasons without_last(struct reasons all, size_t lines)
{
    while (lines)
        lines -= !all.item[--all.count].continues;
    return all;
}

void said_section(struct doc *d, const struct explanation *x)
{
    const struct clues *all = x->verdict->clues;
    if (!all)
        return;

    const size_t first = d->rows;
    size_t hidden = 0;
    doc_section(d, SECTION_SAID);
    for (size_t i = CLUE_SAID; i <= CLUE_WARNINGS; i++) {
        const size_t counted = x->is_short ? all->hidden[i] : 0;
        const struct reasons shown = without_last(all->section[i], counted);
        reason_rows(d, x->verdict, &shown, SIZE_MAX);
        hidden += counted;
    }
    if (hidden && d->rows > first)
        doc_line(d, "and %zu more (drd explain -v)", hidden);

    if (all->templates_left_out) {
        doc_section(d, SECTION_NOTE);
        doc_line(d, "DRD left out %zu kinds of log lines (see drd log --grep).", all->templates_left_out);
    }
    if (all->incidents_left_out) {
        doc_section(d, SECTION_NOTE);
        doc_line(d, "The clues leave out %zu observations of this long run (see drd log --all).",
                 all->incidents_left_out);
    }
}

void clue_sections(struct doc *d, const struct explanation *x, bool follows_stalls)
{
    const struct clues *all = x->verdict->clues;
    for (size_t i = 0; all && i < CLUE_SECTIONS; i++) {
        const bool may_join = i == CLUE_CAUSE || i == CLUE_POSSIBLE;
        const bool is_under_stall =
            follows_stalls && may_join && stalls_under(x->verdict->stalls, clue_names[i].section);
        if (i == CLUE_SAID) {
            said_section(d, x);
        } else if (i != CLUE_WARNINGS && !is_under_stall) {
            doc_section_continue(d, clue_names[i].section);
            reason_rows(d, x->verdict, &all->section[i], STALL_LINES);
        }
    }
}

/* Scripts may read a key that earlier releases filled. */
static void retired_json(const char *key, struct json_writer *j)
{
    jw_put_array(j, key);
    jw_end(j);
}

void clues_json(const struct clues *all, struct json_writer *j)
{
    if (!all)
        return;
    jw_put_object(j, "clues");
    for (size_t i = 0; i < CLUE_SECTIONS; i++) {
        jw_key(j, clue_names[i].key);
        reasons_json(&all->section[i], clue_names[i].evidence, j);
        if (i == CLUE_POSSIBLE)
            retired_json("entries", j);
    }
    retired_json("settings", j);
    jw_end(j);
    if (all->templates_left_out || all->incidents_left_out)
        jw_put_uint(j, "clues_left_out", all->templates_left_out + all->incidents_left_out);
}

const struct describer clue_describer = {
    .screen = clue_screen,
    .may_need_delays = true,
};
