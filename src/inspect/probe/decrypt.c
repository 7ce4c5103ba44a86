#include "probe/decrypt.h"

#include <stdlib.h>

#include "probe/tls_keys.h"
#include "replay/replay.h"
#include "store/mask.h"
#include "store/origin.h"
#include "tracer/tracer.h"
#include "util/alloc.h"

struct decryption {
    const struct probe_request *request;
    struct tls_party *party; /* by index of the process, as are the next two */
    bool *is_replayed;
    struct drd_error *failure;
    struct plain_text text;
    uint64_t done, total; /* events */
};

/* The session's progress has no context, and counts one process. */
static const struct decryption *current;

static void progress_pass(uint64_t done, uint64_t total)
{
    (void)total;
    if (current->request->progress)
        current->request->progress(current->done + done, current->total);
}

static bool text_make(struct decryption *d, struct drd_error *e)
{
    const struct probe_request *r = d->request;
    plain_text_fini(&d->text);
    return plain_text_make(&d->text, run_of(r->store, NULL), d->party, e);
}

/* A secret can be masked in the plain text only if its value is known. Here a variable may be missing or renewed, and a
 * copy of the run gets no values. Such a replay has the wrong value, so a process that sent the secret diverges. If all
 * senders are recorded and replay, the plain text has no unknown secret. */
static bool secrets_check(const struct decryption *d, struct drd_error *e)
{
    const struct probe_request *r = d->request;
    char names[120];
    const bool has_secrets = store_fact(r->store, MASKED_FACT, names, sizeof names) && *names;
    const bool is_local = origin_is_local(r->store);
    if (!has_secrets || (is_local && !mask_missing(r->store, names, sizeof names)))
        return true;

    bool *wanted = xcalloc(r->processes, sizeof *wanted);
    bool is_safe = true;
    for (size_t i = 0; i < r->processes; i++) {
        wanted[i] = d->party[i].speaks;
        is_safe &= !wanted[i] || !d->party[i].has_outsider;
    }
    const struct replay_options options = {.wanted = wanted, .is_implicit = true};
    struct replay *replay = is_safe ? replay_create(run_of(r->store, NULL), &options, e) : NULL;
    const bool has_failed = is_safe && !(replay && replay_run(replay, e));
    const int verdict = is_safe && !has_failed ? replay_verdict(replay) : DRD_EXIT_CANNOT;
    is_safe = verdict == DRD_EXIT_OK || verdict == DRD_EXIT_UNKNOWN; /* Only what the processes sent matters. */
    replay_destroy(replay);
    if (has_failed && e->exit_code > DRD_EXIT_FATAL)
        tracer_interrupt((int)e->exit_code - DRD_EXIT_FATAL);
    free(wanted);
    if (has_failed || is_safe)
        return is_safe;
    if (is_local)
        return error_set(e, DRD_EXIT_CANNOT, "it may hold masked secrets; set %s as in the recording", names);
    return error_set(e, DRD_EXIT_CANNOT,
                     "it may hold masked secrets; run `drd explain` on the original file, and copy that");
}

/* One end has the keys of both directions. So a client is replayed only if its server's keys were not enough. */
static bool is_wanted(const struct decryption *d, size_t i, bool with_clients)
{
    return !d->is_replayed[i] && (with_clients ? d->party[i].has_unread : d->party[i].serves);
}

static bool round_run(struct decryption *d, bool with_clients, struct drd_error *e)
{
    const struct probe_request *r = d->request;
    const struct probe_run run = {r->store, r->process, r->processes, true, .progress = progress_pass};
    bool has_news = false;
    for (size_t i = 0; i < r->processes; i++)
        d->total += is_wanted(d, i, with_clients) ? r->process[i].events : 0;

    for (size_t i = 0; i < r->processes; i++) {
        if (!is_wanted(d, i, with_clients))
            continue;
        d->is_replayed[i] = true;
        const bool is_read = tls_keys_read(&run, i, &d->party[i], &d->failure[i]);
        d->done += r->process[i].events;
        has_news |= d->party[i].keys || d->party[i].has_failed;

        /* A partial result would stay in the run after the server's program is back. */
        const bool is_missing = !is_read && !d->party[i].has_failed && d->party[i].serves;
        const bool is_interrupted = d->failure[i].exit_code > DRD_EXIT_FATAL;
        if (is_missing || is_interrupted)
            return error_copy(e, &d->failure[i]);
    }
    return !has_news || text_make(d, e);
}

static bool result_store(struct decryption *d, struct drd_error *e)
{
    const struct probe_request *r = d->request;
    struct drd_error problem = {0};
    bool has_failed = false;
    for (size_t i = 0; i < r->processes && !has_failed; i++) {
        if (!d->party[i].has_unread)
            continue;
        has_failed = d->party[i].has_failed;
        if (has_failed)
            problem = d->failure[i];
        else if (d->party[i].serves && !problem.exit_code)
            error_set(&problem, DRD_EXIT_CANNOT,
                      "%s uses a library or cipher that DRD does not read, such as Java, rustls, GnuTLS or CBC",
                      r->process[i].node);
    }
    if (has_failed && !d->text.records)
        return error_set(e, DRD_EXIT_CANNOT, "%s", problem.message);
    mask_text(r->store, problem.message);
    return plain_text_store(&d->text, r->store, problem.message, e);
}

bool probe_decrypt(const struct probe_request *r, struct drd_error *e)
{
    struct decryption d = {r, xcalloc(r->processes + 1, sizeof *d.party), xcalloc(r->processes + 1, sizeof(bool)),
                           .failure = xcalloc(r->processes + 1, sizeof *d.failure)};
    current = &d;
    /* The first reading has no keys: it finds the processes that speak TLS. */
    const bool is_stored = text_make(&d, e) && secrets_check(&d, e) && round_run(&d, false, e) &&
                           round_run(&d, true, e) && result_store(&d, e);
    current = NULL;
    for (size_t i = 0; i < r->processes; i++)
        free(d.party[i].key);
    plain_text_fini(&d.text);
    free(d.party);
    free(d.is_replayed);
    free(d.failure);
    return is_stored;
}
