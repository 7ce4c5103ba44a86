/* The calls and layouts are those of Go's src/runtime/chan.go and select.go. */
#include "probe/sends.h"

#include <stdlib.h>

#include "probe/deliveries.h"
#include "probe/senders.h"
#include "util/alloc.h"
#include "util/text.h"

#define CASES_MOST 64
#define ARGUMENTS_WINDOW 24 /* bytes before a call that set its last four arguments */

enum operation { SEND, TRY_SEND, SELECT, OPERATIONS };

static const char *const operations[OPERATIONS] = {
    [SEND] = "runtime.chansend1(c pointer, element pointer)",
    [TRY_SEND] = "runtime.selectnbsend(c pointer, element pointer) (result bool)",
    [SELECT] = "runtime.selectgo(cases, order, pcs pointer, sends, receives int, blocks bool) (result int, ok bool)",
};

/* runtime.scase. The sends of a select come first. */
struct offer {
    uint64_t channel, element;
};

struct sends {
    struct sites signature; /* Its only variable is the value. */
    size_t end[OPERATIONS]; /* of each operation's sites */
    uint64_t type_at;       /* in a channel: the descriptor of its elements */
    struct map first;       /* by life: its first channel that it does not own */
};

/* Most selects only receive. The compiler then clears the registers of `pcs` and `sends` just before the call. */
static bool only_receives(const struct program *program, const struct site *select)
{
    static const uint8_t clearing[] = {0x31, 0xc9, 0x31, 0xff}; /* xor ecx, ecx; xor edi, edi */
    const uint8_t *code = go_bytes(program->go, select->address - ARGUMENTS_WINDOW, ARGUMENTS_WINDOW);
    return code && memmem(code, ARGUMENTS_WINDOW, clearing, sizeof clearing);
}

static void sites_add(struct program *program, const char *package, enum operation operation, struct bound_place *p)
{
    struct sites all = {0};
    resolve_place(program, operations[operation], package, p->block->caller ? p->block->caller : "*", &all);
    for (size_t i = 0; i < all.count; i++) {
        if (operation == SELECT && only_receives(program, &all.site[i]))
            continue;
        *site_add(&p->sites, 0) = all.site[i];
        all.site[i] = (struct site){0};
    }
    sites_fini(&all);
}

void sends_bind(const struct binding *b, struct program *program, struct bound_place *p, const char *signature)
{
    struct sends *s = xcalloc(1, sizeof *s);
    struct site *value = site_add(&s->signature, 0);
    struct type *channel = b->package ? type_of_go_name(&program->types, "runtime.hchan", "runtime") : NULL;
    bool is_open = false;
    const bool is_read = channel && type_field_find(channel, "elemtype", &s->type_at) &&
                         go_signature_read(program, signature, b->package, value, &is_open);
    if (!is_read || value->variables != 1 || p->block->is_after) {
        sends_destroy(s);
        return;
    }

    for (enum operation i = 0; i < OPERATIONS; i++) {
        sites_add(program, b->package, i, p);
        s->end[i] = p->sites.count;
    }
    sends_destroy(p->sends);
    p->sends = s;
    p->kind = PLACE_SEND;
}

void sends_destroy(struct sends *s)
{
    if (!s)
        return;
    sites_fini(&s->signature);
    map_fini(&s->first);
    free(s);
}

bool sends_may_refuse(const struct bound_place *p, size_t site)
{
    return site >= p->sends->end[SEND];
}

static enum operation operation_of(const struct bound_place *p, const struct site *site)
{
    const size_t i = (size_t)(site - p->sites.site);
    if (i < p->sends->end[SEND])
        return SEND;
    return i < p->sends->end[TRY_SEND] ? TRY_SEND : SELECT;
}

static uint64_t variable_number(struct hit *h, const char *name)
{
    struct value v;
    uint64_t number;
    bool is_signed;
    return hit_find(h, h->reader, name, &v) && value_integer(h->reader, v, &number, &is_signed) ? number : 0;
}

/* A pointer or a slice in a signature has no descriptor. */
static bool is_same_type(struct type *sent, struct type *named)
{
    sent = type_ready(sent);
    named = type_ready(named);
    if (named->address || !named->element)
        return sent == named || text_is(sent->name, named->name);
    return sent->kind == named->kind && is_same_type(sent->element, named->element);
}

static bool carries_type(const struct action *a, const struct sends *s, uint64_t channel)
{
    struct reader *r = a->hit->reader;
    uint64_t descriptor;
    return channel && reader_word(r, channel + s->type_at, &descriptor) &&
           is_same_type(type_of_go(r->types, descriptor), s->signature.site->variable->type);
}

/* A state machine in the same package may pass the value on, in a goroutine that also calls the node. */
static bool is_passed_on(const struct action *a, struct sends *s, uint64_t channel)
{
    if (life_owning(a->nodes->now, channel))
        return false;
    if (!map_get(&s->first, (uintptr_t)a->life))
        map_put(&s->first, (uintptr_t)a->life, (void *)(uintptr_t)channel);
    return (uintptr_t)map_get(&s->first, (uintptr_t)a->life) != channel;
}

static bool offer_execute(struct action *a, const struct bound_place *p, struct offer offer)
{
    const struct variable *value = p->sends->signature.site->variable;
    struct reader *r = a->hit->reader;
    if (r->read) {
        if (!a->nodes->now->senders || !carries_type(a, p->sends, offer.channel))
            return true;
        a->life = sender_find(a, offer.channel);
        if (!a->life || is_passed_on(a, p->sends, offer.channel))
            return true;
    }
    a->locals = 0;
    action_local(a, probe_name_find(a->file, SENDS_CHANNEL), value_number(r, &type_uint, offer.channel));
    action_local(a, probe_name_find(a->file, value->name), value_at(value->type, offer.element));
    return statements_execute(a, p->block);
}

static bool select_execute(struct action *a, const struct bound_place *p)
{
    const uint64_t sends = variable_number(a->hit, "sends");
    for (size_t i = 0; i < sends && i < CASES_MOST; i++) {
        struct offer offer;
        a->choice = 1 + i;
        if (!reader_read(a->hit->reader, variable_number(a->hit, "cases") + i * sizeof offer, &offer, sizeof offer) ||
            !offer_execute(a, p, offer))
            return false;
    }
    return true;
}

bool sends_hit(struct action *a, const struct bound_place *p)
{
    struct hit *h = a->hit;
    const enum operation operation = operation_of(p, h->site);
    if (!h->reader->read)
        return offer_execute(a, p, (struct offer){0});
    if (h->is_after) { /* The result is the chosen case, or whether the only case was chosen. */
        deliveries_settle(a, variable_number(h, "result") + (operation == SELECT));
        return true;
    }
    if (operation == SELECT)
        return select_execute(a, p);
    a->choice = operation == TRY_SEND;
    return offer_execute(a, p, (struct offer){variable_number(h, "c"), variable_number(h, "element")});
}
