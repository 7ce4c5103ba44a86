/* drd doctor: will it work on this machine, and what does DRD do about each system call? */
#include "cli/cmd.h"

#include <stdio.h>

#include "doctor/doctor.h"
#include "store/store.h"
#include "trace/calls.h"
#include "trace/names.h"
#include "util/json.h"
#include "util/term.h"
#include "util/version.h"

static struct {
    bool calls;
} options;

static const struct args_option rows[] = {
    { ARGS_FLAG, 0, "calls", NULL, "list how DRD handles each system call, as Markdown", &options.calls },
    { 0 },
};

static const char *const level_words[] = { [DOCTOR_OK] = "ok", [DOCTOR_WARN] = "warn", [DOCTOR_FAIL] = "fail" };

static const struct {
    enum call_disposition disposition;
    const char *word, *meaning;
} dispositions[] = {
    { CALL_RECORD, "recorded", "executed when recording; a replay returns the recorded result" },
    { CALL_AGAIN, "executed again", "executed in a replay too, because it changes the process" },
    { CALL_EMULATE, "emulated", "handled by DRD when recording and replaying: threads, processes, signal masks" },
    { CALL_REFUSE, "refused", "fails with ENOSYS, because its effects cannot be recorded; programs fall back" },
};
#define DISPOSITIONS (sizeof dispositions / sizeof *dispositions)

static size_t count_calls(enum call_disposition disposition)
{
    size_t n = 0;
    for (int i = 0; i < CALL_MAX; i++)
        n += call_info(i) && call_info(i)->disposition == disposition;
    return n;
}

static const char *disposition_word(const struct call_info *call)
{
    for (size_t i = 0; i < DISPOSITIONS; i++)
        if (dispositions[i].disposition == call->disposition)
            return dispositions[i].word;
    return "?";
}

static void print_findings(const struct doctor_finding *f, size_t count, bool color)
{
    static const enum term_role role[] = { [DOCTOR_OK] = TERM_GOOD, [DOCTOR_WARN] = TERM_WARN, [DOCTOR_FAIL] = TERM_BAD };
    for (size_t i = 0; i < count; i++)
        printf("%s%-4s%s  %-13s %s\n", term_code(color, role[f[i].level]), level_words[f[i].level], term_code(color, TERM_PLAIN),
               f[i].name, f[i].text);
}

static void print_summary(void)
{
    printf("\nSystem calls (drd doctor --calls lists them):\n");
    for (size_t i = 0; i < DISPOSITIONS; i++)
        printf("%5zu %-15s %s\n", count_calls(dispositions[i].disposition), dispositions[i].word, dispositions[i].meaning);
    printf("%5s %-15s executed, recorded as unhandled, counted by drd show\n", "other", "not in the table");
    printf("Run format %d, drd %s\n", STORE_FORMAT_VERSION, version_full());
}

/* The arguments as names, those whose content stands in the recording in italics. */
static void print_call_row(int number)
{
    const struct call_info *call = call_info(number);
    printf("| %d | `%s` | %s | ", number, call->name, disposition_word(call));
    for (unsigned i = 0; i < 6 && call->argument[i] != KIND_NONE; i++) {
        bool kept = call->disposition != CALL_REFUSE && (kind_has_input(call->argument[i]) || kind_has_output(call->argument[i]));
        printf("%s%s%s%s", i ? ", " : "", kept ? "*" : "", trace_argument_name(number, i), kept ? "*" : "");
    }
    printf(" | %s |\n", call->flags & CALL_BLOCKS ? "yes" : "");
}

static void print_table(void)
{
    puts("| number | call | what DRD does | arguments (*in the recording*) | may block |\n| --- | --- | --- | --- | --- |");
    for (int i = 0; i < CALL_MAX; i++)
        if (call_info(i))
            print_call_row(i);
}

static void print_json(const struct doctor_finding *f, size_t count)
{
    struct json_writer j;
    jw_document(&j, stdout, "drd.doctor/1");
    jw_put_int(&j, "run_format", STORE_FORMAT_VERSION);
    jw_put_array(&j, "checks");
    for (size_t i = 0; i < count; i++) {
        jw_object(&j);
        jw_put_string(&j, "name", f[i].name);
        jw_put_string(&j, "result", level_words[f[i].level]);
        jw_put_string(&j, "text", f[i].text);
        jw_end(&j);
    }
    jw_end(&j);
    jw_put_object(&j, "calls");
    for (int i = 0; i < CALL_MAX; i++)
        if (call_info(i))
            jw_put_string(&j, call_info(i)->name, disposition_word(call_info(i)));
    jw_end(&j);
    jw_end(&j);
}

static int run_doctor(struct cmd_context *c)
{
    if (options.calls && !c->json) {
        print_table();
        return DRD_EXIT_OK;
    }
    struct doctor_finding results[DOCTOR_CHECKS_MOST] = { 0 };
    size_t count = doctor_check(results);
    bool usable = true;
    for (size_t i = 0; i < count; i++)
        usable = usable && results[i].level != DOCTOR_FAIL;

    if (c->json) {
        print_json(results, count);
    } else {
        print_findings(results, count, c->color);
        print_summary();
    }
    return usable ? DRD_EXIT_OK : DRD_EXIT_CANNOT;
}

const struct drd_command cmd_doctor = {
    .name = "doctor",
    .summary = "check whether DRD works on this machine",
    .positional = "",
    .flags = CMD_PAGER | CMD_JSON | CMD_FOLDS,
    .options = rows,
    .help = "Tests what this machine or container allows, and records, replays and simulates\n"
            "a trivial command. For each problem it says what will not work, and what to do.\n"
            "\n"
            "Exit status: 0 DRD works here, 125 it does not.\n",
    .run = run_doctor,
};
