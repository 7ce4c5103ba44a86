/* The failed runs of the new build that the result names. */
#include "verify/check.h"

#include <string.h>

#include "protocol/protocol.h"
#include "source/noting.h"
#include "util/text.h"

struct verify_site verify_site_of(const struct triage_result *failure)
{
    struct verify_site site;
    text_copy(text_base_name(failure->place), site.place, sizeof site.place);
    text_copy(failure->message, site.message, sizeof site.message);
    return site;
}

/* Two checks may share a fingerprint. The failure is another one only if the old check is known to be at another line.
 */
bool verify_is_old_failure(const struct verify_result *r, const struct case_failure *f, const struct verify_site *site)
{
    return case_is_same(&r->subject, f) && (!*r->site_now || !*site->place || text_ends_path(r->site_now, site->place));
}

/* A story begins with the command, which the user has just typed, and which is often long. */
static void story_copy(struct verify_example *x, const char *story, const char *path)
{
    char command[161] = ""; /* Triage cuts it there. */
    struct store *run = store_open(path, STORE_READ, NULL);
    if (run)
        store_fact(run, "command", command, sizeof command);
    store_close(run);

    const size_t length = strlen(command);
    if (length && !strncmp(story, command, length))
        snprintf(x->story, sizeof x->story, "the command%.500s", story + length);
    else
        text_copy(story, x->story, sizeof x->story);
}

void example_fill(struct verify_example *x, const struct case_failure *f, const struct triage_result *result,
                  const char *path)
{
    *x = (struct verify_example){.failure = *f, .site = verify_site_of(result)};
    x->has_test_passed = result->kind == TRIAGE_RULE || (!result->red && !result->exit_status);
    /* The story of a broken rule says only that it did no harm. */
    if (result->kind == TRIAGE_RULE || result->kind == TRIAGE_FAULT_RULE) {
        snprintf(x->story, sizeof x->story, "%s [%.100s]", result->cause, result->reference);
        snprintf(x->shown, sizeof x->shown, "%s [%.100s]", result->shown.cause, result->reference);
        return;
    }
    story_copy(x, result->story, path);
    text_copy(text_is(result->story, x->story) ? result->shown.story : x->story, x->shown, sizeof x->shown);
}

bool example_keep(struct verify_example *x, const char *path, struct drd_error *e)
{
    struct refs_entry entry;
    if (!refs_new(&entry, e))
        return false;
    if (rename(path, entry.path))
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot keep a run as %s", entry.path);
    source_digests_note(entry.path);
    protocol_index_kept(entry.path);
    memcpy(x->run, entry.id, sizeof x->run);
    return true;
}

bool example_is_own(const struct check *k, const struct case_failure *f, const struct verify_site *site)
{
    return verify_is_old_failure(k->result, f, site) || (case_is_same(&k->subject, f) && case_failure_is_of_raft(f));
}

/* A repetition has the old conditions, so any new failure counts. Other runs may fail for reasons of their own. */
bool example_note(struct check *k, const struct verify_example *x, const char *path, struct drd_error *e)
{
    struct verify_result *r = k->result;
    const bool is_same = case_is_same(&k->subject, &x->failure);
    const bool is_known = !is_same && case_is_other(&k->subject, &x->failure);
    const bool counts = is_same || (k->stage == STAGE_REPEAT && !is_known);
    struct verify_example *first = counts ? &r->failure : &r->other;
    k->has_recurred |= example_is_own(k, &x->failure, &x->site);
    if (*first->failure.fingerprint || (k->is_settled && !counts))
        return true;

    *first = *x;
    if (counts)
        r->stage = k->stage;
    return is_known || example_keep(first, path, e);
}

static void harmless_note(struct check *k, const struct rerun *run)
{
    const struct triage_result *result = &run->outcome->result;
    const struct case_failure f = case_failure_make(result->kind, result->fingerprint, result->title);
    const bool is_listed = case_is_beside(&k->subject, result) || case_is_other(&k->subject, &f);
    if (is_listed && !*k->result->harmless.failure.fingerprint)
        example_fill(&k->result->harmless, &f, result, run->path);
}

bool example_see(void *context, const struct rerun *run, struct drd_error *e)
{
    struct check *k = context;
    struct verify_example x;
    cure_see(k, &run->outcome->result);
    if (!*run->failure.fingerprint) {
        harmless_note(k, run);
        return true;
    }
    example_fill(&x, &run->failure, &run->outcome->result, run->path);
    return example_note(k, &x, run->path, e);
}
