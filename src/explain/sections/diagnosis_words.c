#include "sections/diagnosis_words.h"

#include <stdarg.h>
#include <string.h>

#include "account/java_pause.h"
#include "util/text.h"
#include "verdict/verdict.h"

struct wording wording_of(const char *format, ...)
{
    struct wording w;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(w.text, sizeof w.text, format, arguments);
    va_end(arguments);
    return w;
}

/* Two or three digits: the figures come from a bisection. */
struct wording wording_duration(uint64_t ns)
{
    struct wording w;
    text_short_duration(ns, w.text);
    return w;
}

/* Go's names begin with the package's path, which the file's name makes unnecessary. */
struct wording wording_function(const struct diagnosis *d, const char *function)
{
    if (!d->is_go)
        return wording_of("%s", *function ? function : "a function");

    const struct function_name with_package = verdict_go_name(function);
    const char *dot = strchr(with_package.text, '.');
    return wording_of("%s", dot ? dot + 1 : with_package.text);
}

struct wording wording_line(const struct account *a, const struct diagnosis_frame *f)
{
    const bool is_tests_file = a->item && a->item->test[0] && !strcmp(text_base_name(a->item->file), f->file);
    if (is_tests_file && !*f->short_path)
        return wording_of("line %u", f->line);
    return wording_of("%s:%u", diagnosis_file(f), f->line);
}

/* A place is FILE:LINE, a system call, or a lock function with its caller after '<'. */
struct wording wording_hold_place(const char *place)
{
    if (java_place_call(place))
        return wording_of("inside %.*s", (int)(strrchr(place, '+') - place), place);
    if (strchr(place, ':'))
        return wording_of("at %s", place);
    return wording_of("before %.*s()", (int)strcspn(place, "<"), place);
}

const char *wording_tester(const struct account *a)
{
    const bool is_go_test = a->diagnosis && text_ends(a->diagnosis->delay[0].test_to.file, "_test.go");
    return !a->item || a->item->test[0] || is_go_test ? "the test" : "the program";
}

const char *wording_variable(const struct diagnosis_race *r)
{
    return *r->variable ? r->variable : "shared data";
}

struct wording wording_rates(const struct diagnosis *d, struct rates rates, const char *with, const char *without)
{
    const char *const endings[] = {[RATES_OPEN] = d->is_complete ? "; the other runs could not be checked"
                                                                 : "; then the time ran out",
                                   [RATES_PROVED] = "",
                                   [RATES_UNPROVED] = ", which may be chance"};
    if (!rates.with.runs)
        return wording_of(d->is_complete ? "DRD did not try new seeds" : "DRD had no time to try new seeds");
    return wording_of("%u of %u new runs failed %s, and %u of %u %s%s", rates.with.failed, rates.with.runs, with,
                      rates.without.failed, rates.without.runs, without, endings[rates_compare(rates)]);
}
