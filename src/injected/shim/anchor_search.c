/* Chooses an anchor: a visit whose state has not occurred since the thread's last record.
 *
 * Nobody saw the visits before the detour was set. But a loop that repeated a state then will repeat it again. So the
 * anchor must be new among the observed visits, and then must not recur for as long as the thread had run before it.
 * If states repeat, progress.c finds words of memory that tell them apart. If no word changes, the thread only waits.
 *
 * That takes too long if the thread has already computed for a while. So such a thread gets a snapshot (changes.c), and
 * its anchor includes all words that have changed since. A later visit that matches is then as good as the anchor. */
#include "shim/preempt.h"

#define KEY_VISITS 256     /* show which register or word has the most values */
#define SAMPLE_VISITS 2048 /* If they come within SAMPLE_TIME, only a sample of the others is examined. */
#define WAIT_REPEATS 16    /* Earlier rounds of a known waiting loop may still write to memory. */
#define KEYS (VISIT_REGISTERS + ANCHOR_WORDS)

/* ns of the processor */
#define OBSERVE_TIME 2000000u
#define CHOOSE_TIME 1000000u
#define SAMPLE_TIME 600000u
#define PATIENCE_LEAST 900000u
#define PATIENCE_MOST 16000000u
#define SNAPSHOT_AFTER 4000000u   /* without a record */
#define SNAPSHOT_WAITED 20000000u /* After such a wait, a snapshot may exceed its share once a second. */
#define SNAPSHOT_FREE 2000000u    /* The first snapshots of a process may take this long. */
#define SNAPSHOT_SHARE 100        /* Later ones get this fraction of its time. */
#define VISIT_COST 3              /* of the stub's short path, at most */
#define REPORT_COST 150           /* of a reported visit, at most */

enum phase {
    CONFIRMS_WAIT, /* in a loop that is known to change nothing */
    PROVES_WAIT,   /* by the memory that a round touches */
    OBSERVES,
    CHOOSES,
    VERIFIES,
    FINDS_PAGES,
    FINDS_WORDS,
    TAKES_ANY, /* No state is unique. */
    IS_DONE,
};

/* A snapshot misses what changed before it. But a loop that changed a word then will change it again. So the snapshot
 * is ripe once the program has run twice as long after it. Time in the stub does not count. */
enum ripeness { NO_SNAPSHOT, YOUNG, RIPE };

struct anchor_search anchor_found; /* Its words stay for the next search. */

static struct {
    enum phase phase;
    uint64_t began;      /* of the search, plus the time that progress.c took */
    uint64_t since;      /* of the phase */
    uint64_t unobserved; /* ns since the last record, at most */
    uint64_t reports;
    uint64_t aged_until;  /* program_time that the snapshot's age includes */
    uint64_t wait_begun;  /* A replay of a waiting loop may stop from this visit on. */
    uint64_t verified_at; /* program_time */
    uint64_t period;      /* within which states repeat; 0: none did */
    uint32_t examined;    /* visits since OBSERVES or CONFIRMS_WAIT began */
    uint16_t values[KEYS];
    unsigned key;           /* the one with the most values */
    enum ripeness ripeness; /* when the anchor was chosen */
    bool has_all_changes;   /* The anchor includes all that a ripe snapshot shows. */
    bool is_sampled;
    bool needs_approach;
    bool is_late;     /* in the observation */
    bool has_repeats; /* An early state occurred again late. */
    bool has_searched_all;
    bool is_anchor_fresh;
} search;

/* It lasts until the next record, over all sites. */
static struct {
    bool is_taken;
    uint64_t unobserved; /* ns from the last record to the snapshot */
    uint64_t age;        /* ns that the program has run since, at least */
    uint64_t aged_at;    /* search_time */
    uint64_t last_taken; /* CLOCK_MONOTONIC */
    uint64_t cost;       /* of all snapshots of this process */
} snapshot;

static struct anchor *const anchor = &anchor_found.whole.anchor;
static struct approach approach LARGE;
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

static bool is_over_at(uint64_t now)
{
    if (search.phase == VERIFIES)
        return program_time(now) >= search.verified_at;
    return search.phase == IS_DONE || anchor_found.waits;
}

/* It is called during a search. */
static void snapshot_age(uint64_t now)
{
    const uint64_t time = program_time(now);
    if (time > search.aged_until) {
        snapshot.age += time - search.aged_until;
        search.aged_until = time;
    }
    snapshot.aged_at = now;
}

static enum ripeness snapshot_ripeness(void)
{
    if (!snapshot.is_taken)
        return NO_SNAPSHOT;
    return snapshot.age >= 2 * snapshot.unobserved ? RIPE : YOUNG;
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
    search.needs_approach = false;
    search.has_all_changes = false;
    search.is_late = false;
    search.has_repeats = false;
    memset(early, 0, sizeof early);
    detour_filter(FILTER_ALL, 0, 0);
    detour_count_to(0);
    phase_begin(OBSERVES);
}

static uint64_t key_of(unsigned index)
{
    return index < VISIT_REGISTERS ? index : anchor->address[index - VISIT_REGISTERS];
}

static void key_learn(const struct visit *v)
{
    for (unsigned i = 0; i < VISIT_REGISTERS + (unsigned)anchor->words; i++) {
        search.values[i] += is_new(digest_add(digest_add(0, i + 1), anchor_key_value(key_of(i), v)));
        if (search.values[i] > search.values[search.key])
            search.key = i;
    }
}

/* A tight loop would spend all its time in here. Equal states have equal keys, so a sample by key shows repetitions. */
static void sample_begin(const struct visit *v)
{
    const uint64_t key = key_of(search.key);
    const bool has_good_key = search.values[search.key] > KEY_VISITS / 4;
    search.needs_approach = !has_good_key;
    search.is_sampled = has_good_key && search_time() - search.since < SAMPLE_TIME;
    if (search.is_sampled)
        detour_filter(FILTER_SAMPLE, key, detour_hash(anchor_key_value(key, v)));
}

static void changes_include(void)
{
    const uint64_t before = search_time();
    const bool is_complete = changes_list(&anchor_found.whole.page, &anchor->pages);
    const uint64_t cost = search_time() - before;
    search.ripeness = snapshot_ripeness();
    search.has_all_changes = is_complete && search.ripeness == RIPE;
    search.began += cost;
    snapshot.cost += snapshot.is_taken ? cost : 0;
}

/* A replay counts from the last record, so the anchor's number there is at least the number here. */
static void anchor_choose(const struct visit *v, bool has_approach)
{
    changes_include();
    anchor_take(&anchor_found.whole, v, key_of(search.key));
    anchor_found.visit = detour_visits();
    anchor_found.whole.approach = &approach;
    anchor->has_approach = has_approach;
    anchor->first_visit = anchor_found.visit;
}

/* True: the anchor has lost words, so the observation says nothing about its state. */
static bool unsure_words_drop(void)
{
    const bool has_lost_words = anchor_drop_unsure_words(anchor);
    if (has_lost_words)
        search.key = 0;
    return has_lost_words;
}

static void search_finish(void)
{
    detour_filter(FILTER_NONE, 0, 0);
    detour_count_to(0);
    phase_begin(IS_DONE);
}

static void verification_begin(void)
{
    anchor_seek_begin(&anchor_found.whole, anchor_found.visit + 1);
    phase_begin(VERIFIES);
    search.verified_at = search.unobserved + 2 * program_time(search.since);
    search.is_anchor_fresh = true;
}

static void observe(const struct visit *v)
{
    if (++search.examined <= KEY_VISITS)
        key_learn(v);
    if (search.examined == SAMPLE_VISITS && search.phase == OBSERVES)
        sample_begin(v);
    const uint64_t digest = anchor_digest(anchor, v);
    approach.digest[search.examined % ANCHOR_APPROACH] = approach_digest(digest);
    repeats_note(digest);
    if (!is_new(digest) || search.phase != CHOOSES)
        return;

    if (unsure_words_drop()) {
        observation_begin();
        return;
    }
    anchor_choose(v, search.needs_approach);
    if (search.has_all_changes)
        search_finish();
    else
        verification_begin();
}

/* ---- states that repeat ---- */

static void take_any(bool waits)
{
    anchor_found.waits = waits;
    search.has_all_changes = false;
    detour_filter(FILTER_ALL, 0, 0);
    detour_count_to(0);
    phase_begin(TAKES_ANY);
}

static void words_search_begin(uint64_t period, bool is_thorough)
{
    const uint64_t before = search_time();
    search.period = period;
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

/* The loop may have had the same registers while it still worked. A replay cannot stop too late in a wait, so it skips
 * twice as many visits as fit into the time that nobody observed. */
static void wait_begin(void)
{
    const uint64_t unobserved = snapshot.is_taken ? snapshot.unobserved : search.unobserved;
    const uint64_t observed = search_time() - search.began + 1;
    search.wait_begun = detour_visits() * (1 + 2 * unobserved / observed);
    take_any(true);
}

static void words_search_end(void)
{
    const unsigned words = progress_choose(anchor->address);
    const bool waits = !words && (search.has_searched_all || progress_has_read_all());
    progress_end();
    if (waits) {
        wait_begin();
        return;
    }
    if (words)
        anchor->words = (uint8_t)words;
    observation_begin();
}

/* A loop that counts its rounds in a register is searched like any other. */
static void wait_confirm(const struct visit *v)
{
    if (!search.examined++) {
        anchor_choose(v, false);
    } else if (!anchor_matches(&anchor_found.whole, v)) {
        observation_begin();
    } else if (search.examined == WAIT_REPEATS) {
        search.wait_begun = WAIT_REPEATS;
        take_any(true);
    }
}

/* A round that changes nothing is followed by the same round forever. */
static void wait_prove(const struct visit *v)
{
    struct whole_anchor *w = &anchor_found.whole;
    const uint64_t before = w->round;
    w->round = anchor_round_digest(w, v);
    if (!search.examined++)
        return;
    if (w->round != before) {
        observation_begin();
        return;
    }

    *anchor = (struct anchor){.first_visit = 1, .pages = anchor->pages, .is_wait = true};
    anchor_take(w, v, 0);
    anchor_found.visit = detour_visits();
    anchor_found.waits = true;
    phase_begin(IS_DONE);
}

/* The visit at which the thread stops is the anchor, so that a replay need not repeat a wait. */
static void any_choose(const struct visit *v)
{
    unsure_words_drop();
    anchor_choose(v, false);
    if (anchor_found.waits)
        anchor->first_visit = search.wait_begun;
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

/* An anchor that is not verified yet should include what the snapshot shows by now. */
static bool should_choose_again(bool is_overdue)
{
    const enum ripeness ripeness = snapshot_ripeness();
    const bool has_anchor = search.phase == VERIFIES || search.phase == IS_DONE;
    if (!has_anchor || ripeness <= search.ripeness || anchor_search_is_verified())
        return false;
    return ripeness == RIPE || is_overdue;
}

/* Reading the clock is too slow for every visit, so phases end at the first visit after a look. */
static void phase_advance(bool is_overdue)
{
    const uint64_t now = search_time();
    snapshot_age(now);
    if (should_choose_again(is_overdue)) {
        observation_begin();
        return;
    }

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
        if (is_over_at(now))
            search_finish();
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

bool anchor_search_visit(const struct visit *v, bool is_after_look, enum urgency urgency)
{
    search.reports++;
    if (is_after_look)
        phase_advance(urgency == OVERDUE);

    switch (search.phase) {
    case CONFIRMS_WAIT: wait_confirm(v); return false;
    case PROVES_WAIT: wait_prove(v); return search.phase == IS_DONE;
    case OBSERVES:
    case CHOOSES:
        if (!is_after_look || !search.is_sampled) /* A look makes the stub report a visit outside the sample. */
            observe(v);
        return false;
    case VERIFIES:
        /* A repetition right after the anchor shows no period, or the state would not have been new. */
        if (anchor_seek(&anchor_found.whole, v) && !search.is_anchor_fresh)
            words_search_begin(search_time() - search.since, true);
        return search.phase == VERIFIES && urgency == OVERDUE;
    case TAKES_ANY:
        detour_filter(FILTER_NONE, 0, 0);
        if (urgency)
            any_choose(v);
        return urgency;
    case IS_DONE: return urgency;
    default: return false;
    }
}

bool anchor_search_is_over(void)
{
    return is_over_at(search_time());
}

/* Other states that recur weaken a verification by time. */
bool anchor_search_is_verified(void)
{
    return anchor_found.waits || search.has_all_changes || (anchor_search_is_over() && !search.has_repeats);
}

/* A loop with several parts comes back to the site. That matters if its period is shorter than the unobserved time. */
uint64_t anchor_search_patience(void)
{
    uint64_t ns = search.phase == IS_DONE ? 0 : search.unobserved / 4;
    if (search.phase == FINDS_PAGES || search.phase == FINDS_WORDS)
        return 2 * search.period + PATIENCE_LEAST;
    if (search.phase == VERIFIES)
        ns = anchor_search_is_over() ? 0 : PATIENCE_MOST;
    if (ns < PATIENCE_LEAST || !detour_visits())
        return PATIENCE_LEAST;
    return ns < PATIENCE_MOST ? ns : PATIENCE_MOST;
}

void anchor_search_begin(uint64_t unobserved_ns, bool is_wait_loop)
{
    anchor_check_words(anchor);
    anchor->is_wait = false;
    anchor_found.waits = false;
    progress_end(); /* The last site may have been left during its search for words. */
    memset(&search, 0, sizeof search);
    search.unobserved = unobserved_ns;
    if (is_wait_loop) {
        detour_filter(FILTER_ALL, 0, 0);
        phase_begin(CONFIRMS_WAIT);
    } else {
        observation_begin();
    }
    search.began = search.since;
    snapshot.age += search.began - snapshot.aged_at; /* The program ran without a detour. */
    snapshot.aged_at = search.began;
}

void anchor_search_try_touched(void)
{
    anchor_found.whole.page = touched_list(&anchor->pages);
    if (anchor_found.whole.page)
        search.phase = PROVES_WAIT;
    else
        observation_begin();
}

/* ---- the snapshot ---- */

static bool snapshot_is_affordable(uint64_t waited_ns)
{
    const uint64_t second = 1000000000u;
    struct timespec used = {0};
    if (waited_ns >= SNAPSHOT_WAITED && monotonic_now() - snapshot.last_taken >= second)
        return true;
    RAW(SYS_clock_gettime, CLOCK_PROCESS_CPUTIME_ID, &used);
    return snapshot.cost <= SNAPSHOT_FREE + ((uint64_t)used.tv_sec * second + (uint64_t)used.tv_nsec) / SNAPSHOT_SHARE;
}

uint64_t anchor_search_look(uint64_t quiet_ns, uint64_t waited_ns)
{
    if (snapshot.is_taken || quiet_ns < SNAPSHOT_AFTER)
        return 0;
    if ((detour && anchor_search_is_verified()) || !snapshot_is_affordable(waited_ns))
        return 0;

    const uint64_t before = search_time();
    snapshot.is_taken = changes_begin();
    snapshot.unobserved = quiet_ns;
    snapshot.aged_at = search_time();
    snapshot.age = 0;
    snapshot.last_taken = monotonic_now();
    self.long_way |= LONG_WAY_DETOUR; /* The thread's next call ends the snapshot. */

    const uint64_t cost = snapshot.aged_at - before;
    snapshot.cost += cost;
    search.began += cost;
    search.since += cost;
    search.aged_until = detour ? program_time(snapshot.aged_at) : 0;
    return cost;
}

bool anchor_search_should_wait(void)
{
    if (!snapshot.is_taken || !changes_cover_all())
        return false;
    return snapshot.age + (search_time() - snapshot.aged_at) < 2 * snapshot.unobserved;
}

void anchor_search_forked(void)
{
    snapshot.cost = 0;
}

void anchor_search_end(void)
{
    snapshot.is_taken = false;
    changes_end();
    progress_end();
}
