/* A page stays valid from one stretch to the next, unless drd says that the system may have written it. */
#include "machine/memory.h"

#include "util/map.h"

#define WORD 8

struct page {
    uint64_t address;
    uint32_t fetched, used, written, excused; /* the latest stretch in which that happened */
    uint32_t labelled;                        /* the stretch since which it has had its labels */
    bool is_static, has_code;
    struct page *then; /* was missed next after this page, so they are fetched together */
};

struct recent_page memory_recent[2][MEMORY_RECENT];

static struct page pages[WIRE_PAGES];
static uint32_t labels[WIRE_PAGES][WIRE_PAGE];
static size_t page_count;
static struct map by_number;
static struct page *written[WIRE_PAGES];
static size_t written_count;
static uint32_t stretch, valid_from = 1, labels_from;

static uint8_t *bytes_of(const struct page *p)
{
    return machine.wire->page[p - pages];
}

static uint32_t *labels_of(const struct page *p)
{
    return labels[p - pages];
}

static bool is_valid(const struct page *p)
{
    return p && p->fetched >= valid_from;
}

/* The evicted page loses its labels. The first round spares the pages that this stretch has read. NULL: it has
 * written them all, and ends with a fault that the replay will not confirm. */
static struct page *page_evict(void)
{
    static size_t hand;
    for (size_t i = 0; i < 2ul * WIRE_PAGES; i++) {
        struct page *p = &pages[hand++ % WIRE_PAGES];
        const bool is_needed = p->has_code || p->written == stretch || (p->used == stretch && i < WIRE_PAGES);
        if (is_needed)
            continue;
        map_remove(&by_number, p->address / WIRE_PAGE);
        memory_recent[false][p->address / WIRE_PAGE % MEMORY_RECENT].last = 0;
        memset(labels_of(p), 0, sizeof *labels);
        return p;
    }
    return NULL;
}

static struct page *page_create(const struct wire_page *from)
{
    struct page *p = page_count < WIRE_PAGES ? &pages[page_count++] : page_evict();
    if (!p)
        return NULL;
    *p = (struct page){.address = from->address, .fetched = stretch, .labelled = stretch, .is_static = from->is_static};
    memcpy(bytes_of(p), from->byte, WIRE_PAGE);
    map_put(&by_number, p->address / WIRE_PAGE, p);
    return p;
}

/* A whole word loses its labels, since the system may have written bytes that did not change. */
static void page_update(struct page *p, const struct wire_page *from)
{
    uint8_t *byte = bytes_of(p);
    p->fetched = stretch;
    if (p->labelled < labels_from) {
        memset(labels_of(p), 0, sizeof *labels);
        p->labelled = stretch;
    }
    if (!memcmp(byte, from->byte, WIRE_PAGE))
        return;
    for (size_t at = 0; at < WIRE_PAGE; at += WORD) {
        if (!memcmp(byte + at, from->byte + at, WORD))
            continue;
        labels_fill(labels_of(p) + at, 0, WORD);
        if (p->has_code)
            text_changed(p->address + at);
    }
    memcpy(byte, from->byte, WIRE_PAGE);
}

static void pages_update(void)
{
    const struct wire *w = machine.wire;
    for (size_t i = 0; i < w->fetches; i++) {
        struct page *p = map_get(&by_number, w->fetch[i].address / WIRE_PAGE);
        if (p && w->fetch[i].is_readable)
            page_update(p, &w->fetch[i]);
    }
}

/* The kernel extends the first thread's stack when the program touches it. */
static bool is_new_stack(uint64_t page)
{
    return !machine.is_go && thread_has_on_stack(page + WIRE_PAGE - 1);
}

static struct page *page_fetch(uint64_t address, struct page *p)
{
    static struct page *missed;
    struct wire *w = machine.wire;
    w->fetch[0].address = address / WIRE_PAGE * WIRE_PAGE;
    w->fetches = 1;
    struct page *last = p;
    while (last && last->then && last->then != p && !is_valid(last->then) && w->fetches < WIRE_FETCHES) {
        last = last->then;
        w->fetch[w->fetches++].address = last->address;
    }
    drd_ask(WIRE_FETCH);
    w->fetch[0].is_readable |= is_new_stack(w->fetch[0].address);
    pages_update();
    if (!w->fetch[0].is_readable)
        return NULL;

    p = p ?: page_create(&w->fetch[0]);
    if (missed)
        missed->then = p;
    missed = last ?: p;
    return p;
}

static struct page *page_at(uint64_t address)
{
    struct page *p = map_get(&by_number, address / WIRE_PAGE);
    if (!is_valid(p))
        p = page_fetch(address, p);
    if (p)
        p->used = stretch;
    return p;
}

void memory_transfer(uint64_t address, struct cell *value, unsigned size, bool writes)
{
    for (size_t done = 0, part; done < size; done += part) {
        struct page *p = page_at(address + done);
        const size_t at = (address + done) % WIRE_PAGE;
        part = MIN(size - done, WIRE_PAGE - at);
        if (!p || (done + part < size && !page_at(address + size - 1))) {
            machine.address = address;
            execute_stop(END_FAULT);
        }

        memory_recent[writes][p->address / WIRE_PAGE % MEMORY_RECENT] =
            (struct recent_page){p->address + WIRE_PAGE - 1, bytes_of(p), labels_of(p)};
        if (!writes) {
            labelled_copy(value->byte + done, value->label + done, bytes_of(p) + at, labels_of(p) + at, part);
            continue;
        }
        labelled_copy(bytes_of(p) + at, labels_of(p) + at, value->byte + done, value->label + done, part);
        if (p->written != stretch)
            written[written_count++] = p;
        p->written = stretch;
    }
}

size_t memory_peek(uint64_t address, void *to, size_t size)
{
    size_t done = 0;
    for (const struct page *p; done < size && (p = page_at(address + done));) {
        const size_t at = (address + done) % WIRE_PAGE, part = MIN(size - done, WIRE_PAGE - at);
        memcpy((uint8_t *)to + done, bytes_of(p) + at, part);
        done += part;
    }
    return done;
}

/* The shim may rewrite a call site at any call. The old code does the same, but the new code needs its trampoline. */
static void code_refresh(uint64_t address)
{
    struct page *p = page_at(address);
    if (!p)
        return;
    p->has_code = true;
    if (!p->is_static && p->fetched != stretch && p->written != stretch)
        page_fetch(address, p);
}

size_t memory_code(uint64_t address, uint8_t *to, size_t size)
{
    code_refresh(address);
    code_refresh(address + size - 1);
    return memory_peek(address, to, size);
}

uint32_t memory_label(uint64_t address)
{
    const struct page *p = page_at(address);
    return p ? labels_of(p)[address % WIRE_PAGE] : 0;
}

void memory_set_label(uint64_t address, uint32_t label)
{
    const struct page *p = page_at(address);
    if (p)
        labels_of(p)[address % WIRE_PAGE] = label;
}

bool memory_is_static(uint64_t address)
{
    const struct recent_page *p = &memory_recent[false][address / WIRE_PAGE % MEMORY_RECENT];
    return pages[(p->label - labels[0]) / WIRE_PAGE].is_static;
}

void memory_excuse(uint64_t address)
{
    struct page *p = page_at(address);
    if (p)
        p->excused = stretch;
}

static void page_change(struct page *p, uint64_t from, uint64_t to)
{
    if (!p || to <= p->address || from >= p->address + WIRE_PAGE)
        return;
    from = MAX(from, p->address);
    to = MIN(to, p->address + WIRE_PAGE);
    memset(labels_of(p) + from % WIRE_PAGE, 0, (to - from) * sizeof **labels);
    for (uint64_t at = from; p->has_code && at < to; at += WORD)
        text_changed(at);
    p->fetched = 0;
}

static void change_apply(const struct wire_change *c)
{
    const uint64_t end = c->address + c->size;
    if (c->size / WIRE_PAGE > page_count) {
        for (size_t i = 0; i < page_count; i++)
            page_change(&pages[i], c->address, end);
        return;
    }
    for (uint64_t number = c->address / WIRE_PAGE; number <= end / WIRE_PAGE; number++)
        page_change(map_get(&by_number, number), c->address, end);
}

void memory_begin(void)
{
    const struct wire *w = machine.wire;
    stretch++;
    written_count = 0;
    memset(memory_recent, 0, sizeof memory_recent);
    if (w->is_all_changed)
        memory_doubt();
    for (size_t i = 0; i < w->changes; i++)
        change_apply(&w->change[i]);
    pages_update();
}

void memory_end(void)
{
    struct wire *w = machine.wire;
    w->result.written = 0;
    for (size_t i = 0; i < written_count; i++) {
        struct page *p = written[i];
        if (p->excused == stretch)
            p->fetched = 0;
        else
            w->written[w->result.written++] = (struct wire_written){p->address, (uint64_t)(p - pages)};
    }
}

void memory_doubt(void)
{
    valid_from = stretch;
}

void memory_forget(void)
{
    valid_from = labels_from = stretch + 1;
}
