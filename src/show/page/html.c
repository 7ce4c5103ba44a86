#include "page/html.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/alloc.h"

/* src/show/page/web/, put into the program by page.S. */
extern const char report_page_html[], report_page_html_end[], report_page_css[], report_page_css_end[], report_page_js[],
    report_page_js_end[];

#define DRAWN_LEAST 100

static void put_hash(const char *hex, FILE *out)
{
    uint8_t bytes[32] = {0};
    for (size_t i = 0; i < sizeof bytes && strlen(hex) == 64; i++)
        sscanf(hex + 2 * i, "%2hhx", &bytes[i]);
    html_base64(bytes, sizeof bytes, out);
}

static void slot_style_hash(struct report *r, FILE *out)
{
    (void)r;
    put_hash(REPORT_CSS_SHA256, out);
}

static void slot_script_hash(struct report *r, FILE *out)
{
    (void)r;
    put_hash(REPORT_JS_SHA256, out);
}

static void slot_style(struct report *r, FILE *out)
{
    (void)r;
    fwrite(report_page_css, 1, (size_t)(report_page_css_end - report_page_css), out);
}

static void slot_script(struct report *r, FILE *out)
{
    (void)r;
    fwrite(report_page_js, 1, (size_t)(report_page_js_end - report_page_js), out);
}

static void slot_version(struct report *r, FILE *out)
{
    (void)r;
    fputs(DRD_VERSION, out);
}

static void slot_title(struct report *r, FILE *out)
{
    report_title(r, out);
}

static void slot_mode(struct report *r, FILE *out)
{
    fputs(r->runs > 1 ? "two" : "one", out);
}

static void slot_data(struct report *r, FILE *out)
{
    char *text = NULL;
    size_t size = 0;
    FILE *json = xopen_memstream(&text, &size);
    report_data(r, json);
    fclose(json);
    html_pack(text, size, out);
    free(text);
}

/* A part of each run; of two, each in a column with its letter. */
static void each_run(struct report *r, void (*part)(const struct report *r, size_t run, FILE *out), FILE *out)
{
    for (size_t i = 0; i < r->runs; i++) {
        if (r->runs > 1)
            fprintf(out, "<div class=\"column\"><h3>%c</h3>\n", i ? 'B' : 'A');
        part(r, i, out);
        fputs(r->runs > 1 ? "</div>\n" : "", out);
    }
}

static void slot_verdicts(struct report *r, FILE *out)
{
    if (r->runs > 1)
        report_apart(r, out);
    for (size_t i = 0; i < r->runs; i++)
        report_verdict(r, i, out);
}

static void slot_shown(struct report *r, FILE *out)
{
    for (size_t i = 0; i < r->runs; i++) {
        fprintf(out, "<p class=\"shown\">%s", r->runs > 1 ? i ? "B: " : "A: " : "");
        report_shown(r, i, out);
        fputs("</p>\n", out);
    }
}

/* A slot is filled once for the page, or once for each run. */
static const struct slot {
    const char *name;
    void (*put)(struct report *r, FILE *out);
    void (*part)(const struct report *r, size_t run, FILE *out);
} slots[] = {
    {"style_hash", .put = slot_style_hash},
    {"script_hash", .put = slot_script_hash},
    {"style", .put = slot_style},
    {"script", .put = slot_script},
    {"version", .put = slot_version},
    {"title", .put = slot_title},
    {"mode", .put = slot_mode},
    {"verdicts", .put = slot_verdicts},
    {"shown", .put = slot_shown},
    {"data", .put = slot_data},
    {"timeline", .part = report_timeline},
    {"leaders", .part = report_leaders},
    {"tests", .part = report_tests},
    {"why", .part = report_why},
    {"threads", .part = report_threads},
    {"conflict", .part = report_conflict},
    {"clients", .part = report_clients},
    {"causes", .part = report_causes},
    {"moments", .part = report_moments},
    {"details", .part = report_details},
    {"effects", .part = report_effects},
    {"connections", .part = report_connections},
    {"disks", .part = report_disks},
    {"words", .part = report_words},
    {"chain", .part = report_chain},
    {"logs", .part = report_logs},
    {"space", .part = report_shown},
    {"environment", .part = report_environment},
};

static const struct slot *find_slot(const char *name, size_t length)
{
    for (size_t i = 0; i < sizeof slots / sizeof *slots; i++) {
        if (strlen(slots[i].name) == length && !strncmp(slots[i].name, name, length))
            return &slots[i];
    }
    return NULL;
}

static bool has_content(const struct report *r, const struct slot *slot)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = xopen_memstream(&text, &size);
    for (size_t i = 0; slot && slot->part && i < r->runs; i++)
        slot->part(r, i, out);
    fclose(out);
    free(text);
    return size > 0;
}

/* Fills in each {{name}}. The text from {{?name}} to {{/}} is left out if that slot is empty for all runs. */
static void put_page(struct report *r, FILE *out)
{
    const char *p = report_page_html, *end = report_page_html_end;
    bool is_skipped = false;
    while (p < end) {
        const char *open = memmem(p, (size_t)(end - p), "{{", 2);
        const char *close = open ? memmem(open, (size_t)(end - open), "}}", 2) : NULL;
        if (!close) {
            fwrite(p, 1, (size_t)(end - p), out);
            return;
        }
        if (!is_skipped)
            fwrite(p, 1, (size_t)(open - p), out);

        const bool is_condition = open[2] == '?';
        const char *name = open + 2 + is_condition;
        const struct slot *slot = find_slot(name, (size_t)(close - name));
        if (is_condition || !slot)
            is_skipped = is_condition && !has_content(r, slot);
        else if (!is_skipped && slot->put)
            slot->put(r, out);
        else if (!is_skipped)
            each_run(r, slot->part, out);
        p = close + 2;
    }
}

static void page_make(struct report *r, char **text, size_t *size)
{
    FILE *out = xopen_memstream(text, size);
    put_page(r, out);
    bool is_whole = !ferror(out);
    if (fclose(out) || !is_whole)
        out_of_memory(*size);
}

/* The events that are drawn now. */
static size_t drawn(const struct report *r)
{
    size_t most = 0;
    for (size_t i = 0; i < r->runs; i++)
        most = r->run[i].scene.drawn > most ? r->run[i].scene.drawn : most;
    return most;
}

bool report_html(struct report *r, FILE *out, struct drd_error *e)
{
    for (;;) {
        char *text = NULL;
        size_t size = 0;
        page_make(r, &text, &size);
        if (size <= r->max_size) {
            if (fwrite(text, 1, size, out) != size || fflush(out) != 0)
                r->write_errno = errno;
            free(text);
            return true;
        }
        free(text);
        if (drawn(r) <= DRAWN_LEAST)
            return error_set(e, DRD_EXIT_USAGE, "the page needs %zu bytes even without most of its events; raise --max-size",
                             size);
        size_t fewer = drawn(r) / 2;
        for (size_t i = 0; i < r->runs; i++)
            scene_select(&r->run[i].scene, fewer);
    }
}
