/* The list of the tests that failed. */
#include <inttypes.h>

#include "account/account.h"
#include "conclude/failed_tests.h"
#include "page/html.h"
#include "store/redact.h"
#include "util/text.h"

static void put_test(const struct report_run *run, const struct failure_item *item, FILE *out)
{
    const struct verdict *v = run->verdict;
    const struct raft_witness at = {.process = item->process, .sequence = item->event};
    char event[RAFT_NODE_NAME + 64];
    verdict_event(v, &at, event, sizeof event);

    html_put_between(out, "<li><strong>", item->test, "</strong> ");
    if (item->line)
        html_printf(out, "%s:%u: ", text_base_name(item->file), item->line);
    html_put(out, item->message);
    if (item == v->account->item)
        fputs("<span class=\"tag\">explained here</span>", out);
    for (const struct failed_test *t = v->other; t < v->other + v->others; t++) {
        if (t->item != item)
            continue;
        fputs(" <span class=\"badge\">", out);
        html_printf(out, "%d:%s", t->fingerprint.algorithm, t->fingerprint.value);
        fputs("</span>", out);
    }

    if (item->process && !redact_is(run->scene.run->store)) {
        char name[PATH_MAX], stop[4 * sizeof event];
        fputs("<br><code>", out);
        html_printf(out, "drd replay %s --until %s --gdb", text_shell_word(run->name, name, sizeof name),
                    text_shell_word(event, stop, sizeof stop));
        fputs("</code>", out);
    }
    fputs("</li>\n", out);
}

void report_tests(const struct report *r, size_t run, FILE *out)
{
    const struct verdict *v = r->run[run].verdict;
    const struct failure *f = v->account ? v->account->failure : NULL;
    size_t others = 0;
    for (size_t i = 0; f && i < f->items; i++)
        others += *f->item[i].test && &f->item[i] != v->account->item;
    if (!others)
        return;

    fputs("<ul class=\"tests\">\n", out);
    for (size_t i = 0; i < f->items; i++) {
        if (*f->item[i].test)
            put_test(&r->run[run], &f->item[i], out);
    }
    if (f->more)
        fprintf(out, "<li>and %" PRIu64 " more</li>\n", f->more);
    fputs("</ul>\n", out);
}
