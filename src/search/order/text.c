/* The result of order_search, for people and as JSON. */
#include "order/order.h"

#include "util/text.h"

#define HEADING "%-10s "

static size_t names_count(const struct order *o)
{
    return o->tests < ORDER_NAMES ? o->tests : ORDER_NAMES;
}

static void names_print(const struct order *o, size_t most, FILE *out)
{
    const size_t shown = names_count(o) < most ? names_count(o) : most;
    for (size_t i = 0; i < shown; i++) {
        fputs(!i ? "" : i + 1 == o->tests ? " and " : ", ", out);
        text_plain(o->name[i], out);
    }
    if (shown < o->tests)
        fprintf(out, " and %zu more", o->tests - shown);
}

static void condition_print(const struct order *o, size_t most, FILE *out)
{
    if (o->kind == ORDER_REPEATED) {
        fputs("when it runs twice in one process", out);
        return;
    }
    fputs(o->kind == ORDER_BESIDE   ? "in parallel with "
          : o->kind == ORDER_IMPORT ? "after the import of "
                                    : "after ",
          out);
    names_print(o, most, out);
}

void order_headline(const struct order *o, FILE *out)
{
    fputs("fails ", out);
    condition_print(o, o->tests == 2 ? 2 : 1, out);
}

static void state_print(const struct order *o, FILE *out)
{
    static const char *const subject[] = {[STATE_VARIABLE] = "the variable ",
                                          [STATE_ENVIRONMENT] = "the environment variable ",
                                          [STATE_DIRECTORY] = "the working directory",
                                          [STATE_FILE] = "the file "};
    const struct order_state *s = &o->state;
    fprintf(out, HEADING, "");
    if (o->tests == 1)
        text_plain(o->name[0], out);
    fputs(o->tests == 1 ? " changes " : o->tests ? "These tests change " : "Its first run changes ", out);
    fputs(subject[s->kind], out);
    text_plain(s->name, out);
    if (*s->after) {
        fputs(" from ", out);
        text_plain(s->before, out);
        fputs(" to ", out);
        text_plain(s->after, out);
    }
    fputs(s->is_undone ? ". The test passed when DRD undid only that change.\n"
                       : ". The test failed alone when DRD made only that change.\n",
          out);
}

static void found_print(const struct order *o, FILE *out)
{
    fputs("It fails ", out);
    condition_print(o, ORDER_NAMES, out);
    fprintf(out, ": in %u of %u native run%s, and in 0 of %u %s.\n", o->with.failures, o->with.runs,
            text_plural(o->with.runs), o->alone.runs, o->kind == ORDER_REPEATED ? "single runs" : "alone");
    if (!o->is_minimal)
        fprintf(out, HEADING "The time was too short to tell which of these tests matter; give a longer --for.\n", "");
    if (o->state.kind)
        state_print(o, out);
}

static void unfinished_print(const struct order *o, FILE *out)
{
    const size_t untried = o->candidates - o->tried - o->set_aside;
    fprintf(out, "Other tests may still be the cause: it did not fail this way with %zu of %zu.", o->tried,
            o->candidates);
    if (o->set_aside) {
        fputc(' ', out);
        text_plain(o->first_set_aside, out);
        if (o->set_aside > 1)
            fprintf(out, " and %zu more", o->set_aside - 1);
        fputs(" crashed or took too long.", out);
    }
    if (untried)
        fprintf(out, " The time was too short for the first %zu; give a longer --for.", untried);
    else if (!o->set_aside)
        fputs(" They did not all run in one process.", out);
    fputc('\n', out);
}

void order_print(const struct order *o, FILE *out)
{
    const bool may_be_spoiled = o->kind == ORDER_ALONE && o->shares_files;
    if ((o->kind == ORDER_UNTRIED && !*o->reason) || (o->kind == ORDER_ALONE && !*o->command))
        return;

    fprintf(out, HEADING, "ORDER");
    if (order_is_found(o)) {
        found_print(o, out);
    } else if (o->kind == ORDER_UNTRIED) {
        fprintf(out, "DRD did not run it after other tests: %s.\n", o->reason);
    } else if (o->kind == ORDER_NONE) {
        fprintf(out,
                "It did not fail this way in %u native run%s with the %zu test%s that may run before or beside it.\n",
                o->with.runs, text_plural(o->with.runs), o->candidates, text_plural(o->candidates));
    } else if (o->kind == ORDER_UNFINISHED) {
        unfinished_print(o, out);
    } else if (o->kind == ORDER_ALONE) {
        fprintf(out, "It failed with other tests, but also in %u of %u native runs alone.%s\n", o->alone.failures,
                o->alone.runs,
                may_be_spoiled ? " A file that one of them left behind may be the cause: DRD could not "
                                 "give each run its own files."
                               : "");
    } else {
        fputs("It failed natively with ", out);
        names_print(o, 3, out);
        fprintf(out, "%s, but DRD could not confirm that as the cause: %u of %u runs failed, and 0 of %u alone.\n",
                o->tests ? "" : "itself", o->with.failures, o->with.runs, o->alone.runs);
    }
    if (o->other_failures && (o->kind == ORDER_NONE || o->kind == ORDER_UNFINISHED)) {
        fprintf(out, HEADING "It failed in another way in %u of these runs%s", "", o->other_failures,
                *o->other_place ? ", at " : "");
        text_plain(o->other_place, out);
        fputs(".\n", out);
    }
    if (*o->command) {
        fprintf(out, HEADING, "REPRODUCE");
        text_plain(o->command, out);
        fputc('\n', out);
    }
}

static void count_json(const char *key, struct order_count count, struct json_writer *j)
{
    jw_put_object(j, key);
    jw_put_uint(j, "runs", count.runs);
    jw_put_uint(j, "failures", count.failures);
    jw_end(j);
}

static void state_json(const struct order_state *s, struct json_writer *j)
{
    static const char *const kinds[] = {[STATE_VARIABLE] = "variable",
                                        [STATE_ENVIRONMENT] = "environment",
                                        [STATE_DIRECTORY] = "directory",
                                        [STATE_FILE] = "file"};
    jw_key(j, "state");
    if (!s->kind) {
        jw_null(j);
        return;
    }
    jw_object(j);
    jw_put_string(j, "kind", kinds[s->kind]);
    jw_put_text(j, "name", s->name);
    jw_put_text(j, "before", s->before);
    jw_put_text(j, "after", s->after);
    jw_end(j);
}

void order_json(const struct order *o, struct json_writer *j)
{
    static const char *const kinds[] = {
        [ORDER_UNTRIED] = "untried", [ORDER_NONE] = "none",         [ORDER_UNFINISHED] = "unfinished",
        [ORDER_ALONE] = "alone",     [ORDER_AFTER] = "after",       [ORDER_UNCONFIRMED] = "unconfirmed",
        [ORDER_BESIDE] = "beside",   [ORDER_REPEATED] = "repeated", [ORDER_IMPORT] = "import"};
    if (o->kind == ORDER_UNTRIED && !*o->reason)
        return;
    jw_put_object(j, "order");
    jw_put_string(j, "kind", kinds[o->kind]);
    jw_put_text(j, "reason", o->reason);
    jw_put_uint(j, "candidates", o->candidates);
    jw_put_uint(j, "set_aside", o->set_aside);
    jw_put_uint(j, "count", o->tests);
    jw_put_array(j, "tests");
    for (size_t i = 0; i < names_count(o); i++)
        jw_string(j, o->name[i]);
    jw_end(j);
    jw_put_bool(j, "minimal", o->is_minimal);
    count_json("with", o->with, j);
    count_json("alone", o->alone, j);
    jw_put_text(j, "command", o->command);
    state_json(&o->state, j);
    jw_end(j);
}
