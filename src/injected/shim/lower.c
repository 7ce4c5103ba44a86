/* Lowers a library's settings (trace/lowering.h). Each store has a record, so a replay needs nothing of this file. */
#include "shim/holds.h"

static struct lowering *lowering;
static uintptr_t entry;

void lower_begin(const struct points_program *program)
{
    for (uint32_t i = 0; program->is_go && i < schedule->lowerings; i++) {
        if (schedule->lowering[i].object != program->object)
            continue;
        lowering = &schedule->lowering[i];
        entry = program->base + lowering->address;
        points_watch_site(entry, POINT_FOR_INSIDE);
    }
}

/* Returns the setting's address, or 0 if a pointer on the way is nil. */
static uintptr_t setting_read(const struct inside_path *path, const ucontext_t *frame, uint64_t *value)
{
    uint64_t registers[MAILBOX_REGISTERS];
    uintptr_t address = 0;
    registers_there(frame, registers);
    *value = registers[path->word];
    for (unsigned i = 0; i < path->steps; i++) {
        address = *value + (uint64_t)(int64_t)path->offset[i];
        *value = 0;
        if (shim_copy(value, (void *)address, i + 1 < path->steps ? sizeof *value : path->size))
            return 0;
    }
    return address;
}

static void result_note(struct lowering_setting *s, enum lowering_result result, uint64_t found)
{
    if (result <= s->result)
        return;
    s->result = (uint8_t)result;
    s->found = found;
}

/* A program that raises one setting may have switched snapshots off, and need not implement them. */
static bool may_lower(const ucontext_t *frame)
{
    for (struct lowering_setting *s = lowering->setting; s < lowering->setting + lowering->settings; s++) {
        uint64_t value;
        if (!setting_read(&s->path, frame, &value))
            return false;
        if (value > s->usual) {
            result_note(s, LOWERING_RAISED, value);
            return false;
        }
    }
    return true;
}

/* A record holds one store. The goroutine meets the breakpoint again after it, until all settings are low. */
bool lower_trapped(const struct point *p, const struct hold *arrival)
{
    if (p->at != entry || !may_lower(arrival->frame))
        return false;

    for (struct lowering_setting *s = lowering->setting; s < lowering->setting + lowering->settings; s++) {
        uint64_t value;
        const uintptr_t address = setting_read(&s->path, arrival->frame, &value);
        if (value <= s->low)
            continue;

        struct hold h = *arrival;
        h.kind = HOLD_LOWERED;
        h.place = s->name;
        h.move = (struct goroutine_move){GOROUTINE_STORES, address, s->low, .frame_size = s->path.size};
        result_note(s, LOWERING_DONE, value);
        hold_make(&h);
        return true;
    }
    return false;
}
