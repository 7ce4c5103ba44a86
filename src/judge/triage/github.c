/* Annotations of GitHub Actions: workflow commands on stdout, one a group, the first ten. */
#include "triage/triage.h"

#include <string.h>
#include <unistd.h>

/* The place, where GitHub can show it: a file of the checkout, named from its root. */
static void put_place(const char *place, FILE *out)
{
    char here[PATH_MAX], file[PATH_MAX];
    const char *line = strrchr(place, ':');
    size_t length = getcwd(here, sizeof here) ? strlen(here) : 0;
    if (!line || !length)
        return;
    if (!strncmp(place, here, length) && place[length] == '/')
        place += length + 1;
    snprintf(file, sizeof file, "%.*s", (int)(line - place), place);
    if (*file == '/' || access(file, F_OK) != 0)
        return;
    fputs("file=", out);
    escape_property(file, out);
    fprintf(out, ",line=%s,", line + 1);
}

static void put_group(const struct triage *t, const struct triage_group *g, FILE *out)
{
    const struct triage_result *r = &g->least->result;
    char share[64], line[2 * PATH_MAX];
    bool fresh = !strcmp(triage_state(t, g), "new");
    triage_share(t, g, share, sizeof share);
    triage_reproduce(g->least, line, sizeof line);
    fprintf(out, "::%s ", fresh ? "error" : "warning");
    put_place(r->place, out);
    fputs("title=", out);
    escape_property(triage_kinds[r->kind].title, out);
    escape_property(": ", out);
    escape_property(r->title, out);
    fputs("::", out);
    escape_annotation(*r->story ? r->story : r->title, out);
    const char *rest = r->also;
    char other[600];
    while (triage_also(&rest, other, sizeof other)) {
        fputs("%0AAlso failed: ", out);
        escape_annotation(other, out);
    }
    if (*r->cause) {
        fputs("%0ACause: ", out);
        escape_annotation(r->cause, out);
    }
    fprintf(out, "%%0A%s%s%%0A", share, g->flaky ? ", flaky" : "");
    escape_annotation(line, out);
    fputs("%0AFingerprint ", out);
    escape_annotation(r->fingerprint, out);
    fputc('\n', out);
}

void triage_github(const struct triage *t, FILE *out)
{
    for (size_t i = 0; i < t->groups && i < TRIAGE_ANNOTATIONS; i++)
        put_group(t, &t->group[i], out);
}
