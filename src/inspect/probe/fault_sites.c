#include "probe/fault_sites.h"

#include <stdlib.h>
#include <string.h>

#include "probe/apply.h"
#include "probe/nodes.h"
#include "store/own_probes.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#define WORD 8
#define CALL 0xe8
#define CALL_SIZE 5
#define ITAB_METHOD 3 /* words before an itab's first method: the interface, the type, its hash */

struct finder {
    struct program *program;
    const char *package;
    struct inside_sites *out;
};

static struct inside_site *site_append(struct finder *f, uint64_t address, enum inside_role role)
{
    struct inside_sites *out = f->out;
    for (uint32_t i = 0; i < out->sites; i++)
        if (out->site[i].address == address && out->site[i].role == role)
            return NULL;
    if (out->sites == INSIDE_SITES || address > UINT32_MAX)
        return NULL;
    out->site[out->sites] = (struct inside_site){.address = (uint32_t)address, .role = (uint8_t)role};
    return &out->site[out->sites++];
}

static bool has_role(const struct inside_sites *sites, enum inside_role role)
{
    for (uint32_t i = 0; i < sites->sites; i++)
        if (sites->site[i].role == role)
            return true;
    return false;
}

/* ---- the runtime ---- */

static void entry_append(struct finder *f, const char *name, enum inside_role role)
{
    struct pclntab_function function;
    if (pclntab_lookup(&f->program->go->table, name, &function))
        site_append(f, function.entry, role);
}

/* runtime.newproc1 returns the new goroutine. */
static void spawn_find(struct finder *f)
{
    const struct go_program *go = f->program->go;
    struct pclntab_function caller;
    struct pclntab_function callee;
    if (!pclntab_lookup(&go->table, "runtime.newproc.func1", &caller) ||
        !pclntab_lookup(&go->table, "runtime.newproc1", &callee))
        return;

    const uint8_t *code = go_bytes(go, caller.entry, caller.end - caller.entry);
    for (uint64_t at = 0; code && at + CALL_SIZE <= caller.end - caller.entry; at++) {
        const uint64_t next = caller.entry + at + CALL_SIZE;
        if (code[at] == CALL && next + (uint64_t)(int64_t)(int32_t)le32(code + at + 1) == callee.entry)
            site_append(f, next, INSIDE_SPAWNED);
    }
}

/* The itab of os.ErrDeadlineExceeded as an error. Its type has no fields, so any address serves as the value. */
static uint32_t error_table_find(const struct program *p)
{
    struct pclntab_function method;
    if (!pclntab_lookup(&p->go->table, "internal/poll.(*DeadlineExceededError).Error", &method))
        return 0;

    const struct go_range data = go_data_from(p->go, p->types.go.range.start);
    const uint8_t *bytes = go_bytes(p->go, data.start, data.size);
    for (uint64_t at = (uint64_t)ITAB_METHOD * WORD; bytes && at + WORD <= data.size; at += WORD) {
        struct go_type type;
        const uint64_t table = at - (uint64_t)ITAB_METHOD * WORD;
        const bool is_method = le64(bytes + at) == method.entry;
        if (is_method && go_type_read(&p->types.go, le64(bytes + table), &type) && !strcmp(type.name, "error"))
            return (uint32_t)(data.start + table);
    }
    return 0;
}

static bool runtime_find(struct finder *f)
{
    static const char *const gates[] = {"runtime.selectgo", "runtime.chansend", "runtime.chanrecv"};
    static const char *const sockets[] = {"syscall.connect", "syscall.Listen", "syscall.accept4"};
    const struct go_types *types = &f->program->types.go;
    const uint64_t thread = go_struct_find(types, "runtime.m", 0);
    struct go_field running;
    if (!thread || !go_field_find(types, thread, "curg", &running))
        return false;

    f->out->running = (uint32_t)running.offset;
    f->out->error_table = error_table_find(f->program);
    for (size_t i = 0; i < sizeof gates / sizeof *gates; i++)
        entry_append(f, gates[i], INSIDE_GATE);
    for (size_t i = 0; i < sizeof sockets / sizeof *sockets; i++)
        entry_append(f, sockets[i], INSIDE_SOCKET);
    spawn_find(f);
    return has_role(f->out, INSIDE_SPAWNED);
}

/* ---- ids and results ---- */

static const struct variable *argument_find(const struct site *site, const char *name, size_t length)
{
    for (const struct variable *v = site->variable; v < site->variable + site->variables; v++)
        if (!v->is_result && !v->is_escaped && text_bytes_are(name, length, v->name))
            return v;
    return NULL;
}

/* Follows `type` while it is a pointer. NULL: the path is too long. */
static struct type *pointers_follow(struct inside_path *path, struct type *type)
{
    for (type = type_ready(type); type->kind == TYPE_POINTER; type = type_ready(type->element)) {
        if (path->steps == INSIDE_PATH_STEPS)
            return NULL;
        path->steps++;
    }
    return type;
}

/* `text` is an argument and its fields, "n.rn.raft.id". It must lead to a string or an integer. */
static bool path_make(const struct site *site, const char *text, struct inside_path *path)
{
    const struct variable *v = argument_find(site, text, strcspn(text, "."));
    if (!v || (v->where == IN_REGISTERS && (!v->pieces || type_ready(v->type)->kind == TYPE_STRUCT)))
        return false;
    if (v->where == IN_REGISTERS)
        *path = (struct inside_path){.word = v->piece[0].reg, .second = v->piece[v->pieces > 1].reg};
    else
        *path = (struct inside_path){.word = RSP, .steps = 1, .offset = {(int32_t)(WORD + v->offset)}};

    struct type *type = pointers_follow(path, v->type);
    for (text = strchr(text, '.'); type && text; text = strchr(text + 1, '.')) {
        uint64_t offset = 0;
        char *name = xstrndup(text + 1, strcspn(text + 1, "."));
        const struct type_field *field = path->steps ? type_field_find(type, name, &offset) : NULL;
        free(name);
        if (!field)
            return false;
        path->offset[path->steps - 1] += (int32_t)offset;
        type = pointers_follow(path, field->type);
    }

    const bool is_string = type && type->kind == TYPE_SEQUENCE && type->size == (uint64_t)2 * WORD;
    if (!is_string && !(type && (type->kind == TYPE_INT || type->kind == TYPE_UINT)))
        return false;
    path->size = (uint8_t)type->size;
    return path->word < RIP && path->second < RIP;
}

/* A dropped send returns zeros, and an error if its last result is an interface. */
static bool results_count(const struct finder *f, const struct site *site, struct inside_site *out)
{
    for (const struct variable *v = site->variable; v < site->variable + site->variables; v++) {
        if (!v->is_result)
            continue;
        if (v->where != IN_REGISTERS || type_ready(v->type)->kind == TYPE_FLOAT)
            return false;
        out->results += (uint8_t)v->pieces;
        out->has_error = type_ready(v->type)->kind == TYPE_INTERFACE;
    }
    return !out->has_error || f->out->error_table;
}

/* ---- the lines of the section ---- */

static struct sites form_resolve(struct program *program, const char *package, const char *form)
{
    struct sites found = {0};
    const size_t length = place_name_length(form);
    char *name = xstrndup(form, length);
    resolve_go_function(program, name, form[length] ? form + length : "(...)", package, NULL, &found);
    free(name);
    return found;
}

static void place_append(struct finder *f, const struct fault_line *line, const char *form, enum inside_role role)
{
    struct sites found = form_resolve(f->program, f->package, form);
    for (const struct site *s = found.site; s < found.site + found.count; s++) {
        struct pclntab_function function;
        struct inside_site made = {0};
        const bool fits = pclntab_find(&f->program->go->table, s->address, &function) &&
                          (!line->id || path_make(s, line->id, &made.id)) &&
                          (role != INSIDE_SENDS || results_count(f, s, &made));
        struct inside_site *site = fits ? site_append(f, function.entry, role) : NULL;
        if (site)
            *site = (struct inside_site){site->address, site->role, made.results, made.has_error, made.id};
    }
    sites_fini(&found);
}

static bool is_struck(const struct probe_file *file, const char *function, const char *package)
{
    for (const struct fault_line *l = file->fault; l < file->fault + file->faults; l++)
        for (size_t i = 0; l->word == FAULT_WORD_strikes && i < l->forms; i++)
            if (go_name_matches(function, l->form[i], package))
                return true;
    return false;
}

static void ranges_find(struct finder *f, const struct probe_file *file)
{
    const struct pclntab *table = &f->program->go->table;
    struct inside_sites *out = f->out;
    struct pclntab_function function;
    for (uint64_t i = 0; pclntab_function_at(table, i, &function) && function.end <= UINT32_MAX; i++) {
        if (!is_struck(file, pclntab_name(table, &function), f->package))
            continue;
        if (out->ranges && out->range[out->ranges - 1].end == function.entry)
            out->range[out->ranges - 1].end = (uint32_t)function.end;
        else if (out->ranges < INSIDE_RANGES)
            out->range[out->ranges++] = (struct inside_range){(uint32_t)function.entry, (uint32_t)function.end};
    }
}

/* A line that does not fit is left out: a program need not link every transport. */
static bool faults_apply(const struct probe_file *file, struct program *program, void *result)
{
    struct inside_sites *out = result;
    static const enum inside_role roles[FAULT_WORDS] = {[FAULT_WORD_runs] = INSIDE_RUNS,
                                                        [FAULT_WORD_sends] = INSIDE_SENDS,
                                                        [FAULT_WORD_elects] = INSIDE_ELECTS,
                                                        [FAULT_WORD_leads] = INSIDE_LEADS,
                                                        [FAULT_WORD_lingers] = INSIDE_LINGERS};
    struct finder f = {program, file->faults ? probe_file_package(file, program, false) : NULL, out};
    if (!file->faults || (file->packages && !f.package))
        return false;

    memset(out, 0, sizeof *out);
    out->least_timeout = file->least_timeout;
    if (!runtime_find(&f))
        return false;
    for (const struct fault_line *l = file->fault; l < file->fault + file->faults; l++)
        for (size_t i = 0; l->word != FAULT_WORD_strikes && i < l->forms; i++)
            place_append(&f, l, l->form[i], roles[l->word]);
    ranges_find(&f, file);
    return has_role(out, INSIDE_RUNS) && has_role(out, INSIDE_ELECTS) && out->ranges;
}

/* Every line must fit, or a setting that the program raised could go unnoticed. */
static bool settings_fit(const struct probe_file *file, const struct site *site, struct lowering *out)
{
    for (out->settings = 0; out->settings < file->settings; out->settings++) {
        const struct setting_line *line = &file->setting[out->settings];
        struct lowering_setting *s = &out->setting[out->settings];
        *s = line->setting;
        if (!path_make(site, line->field, &s->path) || !s->path.steps || s->path.size > WORD)
            return false;
    }
    return true;
}

static bool settings_apply(const struct probe_file *file, struct program *program, void *result)
{
    struct lowering *out = result;
    char *package = file->settings ? probe_package_linked(file, program) : NULL;
    if (!file->settings || (file->packages && !package))
        return false;

    *out = (struct lowering){0};
    struct sites found = form_resolve(program, package, file->lowers);
    struct pclntab_function function;
    const bool is_found = found.count && pclntab_find(&program->go->table, found.site->address, &function);
    if (is_found && function.entry <= UINT32_MAX && settings_fit(file, found.site, out))
        out->address = (uint32_t)function.entry;
    sites_fini(&found);
    free(package);
    return out->address != 0;
}

typedef bool file_apply_fn(const struct probe_file *file, struct program *program, void *result);

static bool files_apply(struct program *program, file_apply_fn *file_apply, void *out)
{
    struct own_probes own;
    own_probes_find(NULL, &own);
    struct probe_file *file = own.text ? probe_file_parse(own.name, own.text, NULL) : NULL;
    bool fits = file && file_apply(file, program, out);
    probe_file_free(file);
    free(own.text);

    for (size_t i = 0; !fits && (file = probe_file_shipped(i)) != NULL; i++) {
        fits = file_apply(file, program, out);
        probe_file_free(file);
    }
    return fits;
}

static bool program_apply(const char *path, file_apply_fn *file_apply, void *out)
{
    const struct tracer_object file = {.path = path, .file = path};
    struct program *program = program_open(&file, 1);
    const bool is_probeable = program->types.go.program && program->go->table.version >= PCLNTAB_1_18;
    const bool fits = is_probeable && files_apply(program, file_apply, out);
    program_close(program);
    return fits;
}

bool fault_sites_find(const char *path, struct inside_sites *out)
{
    return program_apply(path, faults_apply, out);
}

bool fault_settings_find(const char *path, struct lowering *out)
{
    return program_apply(path, settings_apply, out);
}
