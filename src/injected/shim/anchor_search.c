/* Chooses an anchor: a visit whose state has not occurred since the thread's last record.
 *
 * Nobody saw the visits before the detour was set. But a loop that repeated a state then will repeat it again. So the
 * anchor must be new among the observed visits, and then must not recur for as long as the thread had run before it.
 * If states repeat, progress.c finds words of memory that tell them apart. If no word changes, the thread only waits.
 */
#include "shim/preempt.h"

#define KEY_VISITS 256     /* show which register or word has the most values */
#define SAMPLE_VISITS 4096 /* If they come within SAMPLE_TIME, only a sample of the others is examined. */
#define WAIT_REPEATS 16    /* Earlier rounds of a waiting loop may still write to memory. */
#define KEYS (VISIT_REGISTERS + ANCHOR_WORDS)

/* ns of the processor */
#define OBSERVE_TIME 2000000u
#define CHOOSE_TIME 1000000u
#define SAMPLE_TIME 600000u
#define PATIENCE_LEAST 900000u
#define PATIENCE_MOST 16000000u
#define SURVEY_AFTER 20000000u /* of waiting */
#define SURVEY_PHASE 10000000u /* between the two checksums of a page, and for the samples at least */
#define VISIT_COST 3           /* of the stub's short path, at most */
#define REPORT_COST 80         /* of a reported visit, at most */

enum phase {
    CONFIRMS_WAIT, /* in a loop that is known to change nothing */
    OBSERVES,
    CHOOSES,
    VERIFIES,
    FINDS_PAGES,
    FINDS_WORDS,
    TAKES_ANY, /* No state is unique. */
    IS_DONE,
};

struct anchor_search anchor_found; /* Its words stay for the next search. */

static struct {
    enum phase phase;
    uint64_t began;      /* of the search, plus the time that progress.c took */
    uint64_t since;      /* of the phase */
    uint64_t unobserved; /* ns since the last record, at most */
    uint64_t reports;
    uint64_t verified_at; /* program_time */
    uint64_t period;      /* within which states repeat; 0: none did */
    uint32_t examined;    /* visits since OBSERVES or CONFIRMS_WAIT began */
    uint16_t values[KEYS];
    unsigned key; /* the one with the most values */
    bool is_sampled;
    bool is_late;     /* in the observation */
    bool has_repeats; /* An early state occurred again late. */
    bool has_searched_all;
    bool is_anchor_fresh;
} search;

/* A search that takes long may end without verification. So progress.c looks for counters meanwhile, over all sites. */
#define SURVEY_EVERY 1000000000u /* ns of the clock */
static struct {
    enum { SURVEY_NONE, SURVEY_FINDS_PAGES, SURVEY_FINDS_WORDS } phase;
    uint64_t since;
    uint64_t ended; /* CLOCK_MONOTONIC */
} survey;

static uint8_t seen[1 << 16] LARGE; /* A false hit only delays the choice. */

/* Recursive code repeats its states at irregular distances, so a state that is new and does not recur soon may still
 * have occurred before. Other states show that: some from the start of the observation come again at its end. */
#define EARLY_STATES 1024
static uint64_t early[EARLY_STATES] LARGE;

static void repeats_note(uint64_t digest)
{
    uint64_t *slot = &early[digest >> 32 & (EARLY_STATES - 1)];
    const uint32_t since_start = search.is_sampled ? search.examined - SAMPLE_VISITS : search.examined;
    if (search.is_late)
        search.has_repeats |= *slot == digest;
    else if (since_start <= EARLY_STATES)
        *slot = digest;
}

/* The thread's processor time without the machine's pauses. A look may add a pause at any moment, so the result is kept
 * from going back. */
static uint64_t search_time(void)
{
    struct thread_preemption *p = &self.preemption;
    uint64_t paused;
    uint64_t now;
    do {
        paused = p->paused;
        now = processor_time();
    } while (paused != p->paused);

    if (now - paused > p->search_time)
        p->search_time = now - paused;
    return p->search_time;
}

static bool is_new(uint64_t digest)
{
    uint8_t *byte = &seen[digest >> 48];
    const uint8_t bit = (uint8_t)(1u << (digest >> 45 & 7));
    const bool was_seen = *byte & bit;
    *byte |= bit;
    return !was_seen;
}

/* How long the program would have taken without the stub, at least. A visit takes it a cycle or more. */
static uint64_t program_time(uint64_t now)
{
    const uint64_t elapsed = now - search.began;
    const uint64_t in_stub = detour_visits() * VISIT_COST + search.reports * REPORT_COST;
    const uint64_t least = detour_visits() / 4;
    return elapsed > in_stub + least ? elapsed - in_stub : least;
}

static bool is_verified_at(uint64_t now)
{
    if (search.phase == VERIFIES)
        return program_time(now) >= search.verified_at;
    return search.phase == IS_DONE || anchor_found.waits;
}

static void phase_begin(enum phase phase)
{
    search.phase = phase;
    search.since = search_time();
}

/* ---- observing ---- */

static void observation_begin(void)
{
    memset(seen, 0, sizeof seen);
    memset(search.values, 0, sizeof search.values);
    search.examined = 0;
    search.key = 0;
    search.is_sampled = false;
    search.is_late = false;
    search.has_repeats = false;
    memset(early, 0, sizeof early);
    detour_filter(FILTER_ALL, 0, 0);
    phase_begin(OBSERVES);
}

static uint64_t key_of(unsigned index)
{
    return index < VISIT_REGISTERS ? index : anchor_found.anchor.address[index - VISIT_REGISTERS];
}

static void key_learn(const struct visit *v)
{
    for (unsigned i = 0; i < VISIT_REGISTERS + (unsigned)anchor_found.anchor.words; i++) {
        search.values[i] += is_new(digest_add(digest_add(0, i + 1), anchor_key_value(key_of(i), v)));
        if (search.values[i] > search.values[search.key])
            search.key = i;
    }
}

/* A tight loop would spend all its time in here. Equal states have equal keys, so a sample by key shows repetitions. */
static void sample_begin(const struct visit *v)
{
    const uint64_t key = key_of(search.key);
    search.is_sampled = search.values[search.key] > KEY_VISITS / 4 && search_time() - search.since < SAMPLE_TIME;
    if (search.is_sampled)
        detour_filter(FILTER_SAMPLE, key, detour_hash(anchor_key_value(key, v)));
}

/* False: the anchor has lost words, so the observation says nothing about its state. */
static bool anchor_choose(const struct visit *v)
{
    const bool has_lost_words = anchor_drop_frame_words(&anchor_found.anchor);
    if (has_lost_words)
        search.key = 0;
    anchor_take(&anchor_found.anchor, v, key_of(search.key));
    anchor_found.visit = detour_visits();
    return !has_lost_words;
}

static void observe(const struct visit *v)
{
    if (++search.examined <= KEY_VISITS)
        key_learn(v);
    if (search.examined == SAMPLE_VISITS && search.phase == OBSERVES)
        sample_begin(v);
    const uint64_t digest = anchor_digest(&anchor_found.anchor, v);
    repeats_note(digest);
    if (!is_new(digest) || search.phase != CHOOSES)
        return;

    if (!anchor_choose(v)) {
        observation_begin();
        return;
    }
    detour_filter(FILTER_EQUAL, anchor_found.anchor.key, anchor_found.anchor.key_hash);
    phase_begin(VERIFIES);
    search.verified_at = search.unobserved + 2 * program_time(search.since);
    search.is_anchor_fresh = true;
}

/* ---- states that repeat ---- */

static void take_any(bool waits)
{
    anchor_found.waits = waits;
    detour_filter(FILTER_ALL, 0, 0);
    phase_begin(TAKES_ANY);
}

static void words_search_begin(uint64_t period, bool is_thorough)
{
    const uint64_t before = search_time();
    search.period = period;
    survey.phase = SURVEY_NONE;
    if (search.has_searched_all || !progress_begin(is_thorough)) {
        take_any(false);
        return;
    }
    search.has_searched_all = is_thorough;
    detour_filter(FILTER_NONE, 0, 0);
    phase_begin(FINDS_PAGES);
    search.began += search.since - before;
}

static void pages_search_end(uint64_t before)
{
    progress_find_pages();
    phase_begin(FINDS_WORDS);
    search.began += search.since - before;
}

static void words_search_end(void)
{
    struct anchor *a = &anchor_found.anchor;
    const unsigned words = progress_choose(a->address);
    const bool waits = !words && (search.has_searched_all || progress_has_read_all());
    progress_end();
    if (waits) {
        take_any(true);
        return;
    }
    if (words)
        a->words = (uint8_t)words;
    observation_begin();
}

/* A loop that counts its rounds in a register is searched like any other. */
static void wait_confirm(const struct visit *v)
{
    if (!search.examined++)
        anchor_choose(v);
    else if (!anchor_matches(&anchor_found.anchor, v))
        observation_begin();
    else if (search.examined == WAIT_REPEATS)
        take_any(true);
}

/* ---- the phases ---- */

static void observation_advance(uint64_t time, bool is_overdue)
{
    const bool is_over = search.is_late && (time >= OBSERVE_TIME || is_overdue);
    search.is_late = time >= OBSERVE_TIME / 3;
    if (search.has_repeats && !search.period)
        words_search_begin(CHOOSE_TIME, false);
    else if (is_over)
        phase_begin(CHOOSES);
}

/* Reading the clock is too slow for every visit, so phases end at the first visit after a look. */
static void phase_advance(bool is_overdue)
{
    const uint64_t now = search_time();
    const uint64_t time = now - search.since;
    const bool has_seen_period = time >= search.period + OBSERVE_TIME;
    switch (search.phase) {
    case OBSERVES: observation_advance(time, is_overdue); break;
    case CHOOSES:
        if (time >= CHOOSE_TIME)
            words_search_begin(OBSERVE_TIME, true);
        break;
    case VERIFIES:
        search.is_anchor_fresh = time < CHOOSE_TIME;
        if (is_verified_at(now)) {
            detour_filter(FILTER_NONE, 0, 0);
            phase_begin(IS_DONE);
        }
        break;
    case FINDS_PAGES:
        if (has_seen_period)
            pages_search_end(now);
        break;
    case FINDS_WORDS:
        progress_sample();
        if (has_seen_period)
            words_search_end();
        break;
    default: break;
    }
}

bool anchor_search_visit(const struct visit *v, bool is_after_look, bool is_overdue)
{
    search.reports++;
    if (is_after_look && is_overdue && survey.phase) /* In a tight loop, nearly all looks find the stub running. */
        anchor_search_look(0, true);
    if (is_after_look)
        phase_advance(is_overdue);

    switch (search.phase) {
    case CONFIRMS_WAIT: wait_confirm(v); return false;
    case OBSERVES:
    case CHOOSES:
        if (!is_after_look || !search.is_sampled) /* A look makes the stub report a visit outside the sample. */
            observe(v);
        return false;
    case VERIFIES:
        /* A repetition right after the anchor shows no period, or the state would not have been new. */
        if (!search.is_anchor_fresh && anchor_matches(&anchor_found.anchor, v))
            words_search_begin(search_time() - search.since, true);
        return search.phase == VERIFIES && is_overdue && !survey.phase;
    case TAKES_ANY: /* Each reported visit becomes the anchor, so that a replay need not repeat a wait. */
        anchor_choose(v);
        anchor_found.anchor.repeats = anchor_found.waits ? WAIT_REPEATS : 1;
        detour_filter(FILTER_NONE, 0, 0);
        return true;
    case IS_DONE: return true;
    default: return false;
    }
}

bool anchor_search_is_verified(void)
{
    return is_verified_at(search_time());
}

bool anchor_search_has_repeats(void)
{
    return search.has_repeats && !anchor_found.waits;
}

/* A loop with several parts comes back to the site. That matters if its period is shorter than the unobserved time. */
uint64_t anchor_search_patience(void)
{
    uint64_t ns = search.phase == IS_DONE ? 0 : search.unobserved / 4;
    if (search.phase == FINDS_PAGES || search.phase == FINDS_WORDS)
        return 2 * search.period + PATIENCE_LEAST;
    if (search.phase == VERIFIES)
        ns = anchor_search_is_verified() ? 0 : PATIENCE_MOST;
    if (ns < PATIENCE_LEAST || !detour_visits())
        return PATIENCE_LEAST;
    return ns < PATIENCE_MOST ? ns : PATIENCE_MOST;
}

void anchor_search_begin(uint64_t unobserved_ns, bool is_wait_loop)
{
    anchor_check_words(&anchor_found.anchor);
    anchor_found.waits = false;
    if (!survey.phase) /* The last site may have been left during its search for words. */
        progress_end();
    memset(&search, 0, sizeof search);
    search.unobserved = unobserved_ns;
    if (is_wait_loop) {
        detour_filter(FILTER_ALL, 0, 0);
        phase_begin(CONFIRMS_WAIT);
    } else {
        observation_begin();
    }
    search.began = search.since;
}

/* ---- the survey ---- */

static bool has_own_words_search(void)
{
    return detour && search.period;
}

static bool survey_is_due(uint64_t waited_ns)
{
    return !survey.phase && waited_ns >= SURVEY_AFTER && monotonic_now() - survey.ended >= SURVEY_EVERY;
}

/* The anchor so far lacks the new words, so the observation begins again. */
static void survey_end(void)
{
    struct anchor *a = &anchor_found.anchor;
    const unsigned words = progress_choose(a->address);
    anchor_search_end();
    survey.ended = monotonic_now();
    if (!words)
        return;
    a->words = (uint8_t)words;
    if (detour)
        observation_begin();
}

uint64_t anchor_search_look(uint64_t waited_ns, bool is_overdue)
{
    const uint64_t now = search_time();
    if (has_own_words_search() || (detour && is_verified_at(now)))
        return 0;

    const bool is_phase_over = now - survey.since >= SURVEY_PHASE;
    if (survey.phase == SURVEY_FINDS_WORDS) {
        progress_sample();
        if (is_overdue && is_phase_over)
            survey_end();
    } else if (survey.phase == SURVEY_FINDS_PAGES && is_phase_over) {
        progress_find_pages();
        survey.phase = SURVEY_FINDS_WORDS;
        survey.since = search_time();
    } else if (survey_is_due(waited_ns) && progress_begin(false)) {
        survey.phase = SURVEY_FINDS_PAGES;
        survey.since = search_time();
    }

    const uint64_t cost = search_time() - now;
    search.began += cost;
    return cost;
}

void anchor_search_end(void)
{
    survey.phase = SURVEY_NONE;
    progress_end();
}
