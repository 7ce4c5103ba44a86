#include "probe/apply.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "protocol/facts.h"
#include "protocol/probed.h"
#include "replay/recorded_file.h"
#include "store/derived.h"
#include "store/pack.h"
#include "util/alloc.h"
#include "util/text.h"

size_t probe_files_load(const struct probe_request *r, struct probe_file *file[FILES_MOST], struct drd_error *e)
{
    size_t count = 0;
    memset(file, 0, FILES_MOST * sizeof *file);
    if (r->text)
        return (file[0] = probe_file_parse(r->name, r->text, e)) != NULL;
    while (count < FILES_MOST && (file[count] = probe_file_shipped(count)) != NULL)
        count++;
    return count;
}

void probe_files_free(struct probe_file *file[FILES_MOST])
{
    for (size_t i = 0; i < FILES_MOST; i++)
        probe_file_free(file[i]);
}

/* ---- programs, without a replay ---- */

static int packed_open(struct store *s, const char *path, const struct build_id *id)
{
    char hex[2 * BUILD_ID_MAX + 1] = "";
    const int fd = memfd_create("drd-program", MFD_CLOEXEC);
    if (id->length)
        build_id_text(id, hex, sizeof hex);
    if (fd >= 0 && pack_extract_path(s, path, hex, fd, NULL) > 0)
        return fd;
    if (fd >= 0)
        close(fd);
    return -1;
}

/* Returns -1 if the program is gone, or if the process is a forked one. */
static int program_file_open(struct store *s, const struct store_process *p, uint64_t *base)
{
    struct stream *stream = p->forked ? NULL : stream_open(s, p->number, NULL);
    struct trace_event start;
    struct manifest m;
    int fd = -1;
    if (stream && stream_next(stream, &start, NULL) > 0 && manifest_parse(&m, start.raw.data, start.raw.length, NULL)) {
        if (m.objects) {
            *base = (uint64_t)m.object[0].base;
            fd = recorded_file_open(s, m.program, &m.object[0].id);
            fd = fd >= 0 ? fd : packed_open(s, m.program, &m.object[0].id);
        }
        manifest_fini(&m);
    }
    stream_close(stream);
    return fd;
}

static bool program_accepts(struct store *s, const struct store_process *p, bool (*fn)(void *, struct program *),
                            void *context)
{
    char path[64];
    struct tracer_object file = {.path = p->exe, .file = path};
    const int fd = program_file_open(s, p, &file.base);
    if (fd < 0)
        return false;
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    struct program *program = program_open(&file, 1);
    const bool is_probeable = program->types.go.program && program->go->table.version >= PCLNTAB_1_18;
    const bool accepts = is_probeable && fn(context, program);
    program_close(program);
    close(fd);
    return accepts;
}

bool probe_programs_each(const struct probe_request *r, bool (*fn)(void *context, struct program *p), void *context,
                         bool *wanted)
{
    static char yes, no;
    struct map seen = {0};
    bool is_any = false;
    for (size_t i = 0; i < r->processes; i++) {
        const struct store_process *p = &r->process[i];
        const uint64_t key = map_key(p->exe, strlen(p->exe));
        if (!p->forked && !map_get(&seen, key))
            map_put(&seen, key, program_accepts(r->store, p, fn, context) ? &yes : &no);
        const bool is_accepted = !p->forked && map_get(&seen, key) == &yes;
        is_any |= is_accepted;
        if (wanted)
            wanted[i] = is_accepted;
    }
    map_fini(&seen);
    return is_any;
}

struct choice {
    struct probe_file **file;
    bool needs_applies;
};

static bool has_applies(const struct probe_file *f)
{
    for (size_t i = 0; i < f->places; i++) {
        if (block_find(&f->place[i], WORD_apply))
            return true;
    }
    return false;
}

static bool has_file(void *context, struct program *p)
{
    const struct choice *c = context;
    for (size_t i = 0; i < FILES_MOST && c->file[i]; i++) {
        for (size_t k = 0; k < c->file[i]->packages && (!c->needs_applies || has_applies(c->file[i])); k++) {
            if (program_has_package(p->go, c->file[i]->package[k]))
                return true;
        }
    }
    return false;
}

bool probe_has_shipped(const struct probe_request *r, bool needs_applies)
{
    struct probe_file *file[FILES_MOST];
    const bool has = probe_files_load(r, file, NULL) &&
                     probe_programs_each(r, has_file, &(struct choice){file, needs_applies}, NULL);
    probe_files_free(file);
    return has;
}

/* ---- storing ---- */

struct finishing {
    const struct life *life;
    bool is_whole, has_groups;
    struct buffer out;
};

/* The cluster of a node is known only at the end. A run with one cluster needs no group. */
static void fact_finish(void *context, const struct raft_fact *read)
{
    struct finishing *f = context;
    struct raft_fact fact = *read;
    fact.protocol = f->is_whole ? PROBED_PROTOCOL : "mark";
    if (f->is_whole) {
        fact.group = f->has_groups ? f->life->group : 0;
        text_copy(f->life->id, fact.self, sizeof fact.self);
    }
    if (fact.kind == RAFT_FACT_NODE) {
        text_copy(f->life->id, fact.peer, sizeof fact.peer);
        fact.text = f->has_groups && *f->life->group_name ? f->life->group_name : NULL;
    }
    facts_encode(&fact, &f->out);
}

/* The process has no facts, but another process of its node has. What adapters saw of it must be ignored too, or the
 * node would be in two clusters. */
static bool has_ended_early(const struct nodes *n, const struct store_process *p)
{
    bool is_node = false;
    for (size_t i = 0; i < n->lives; i++) {
        const struct life *l = n->life[i];
        if (l->is_announced && l->process == p)
            return false;
        is_node |= l->is_announced && text_is(l->process->node, p->node) && text_is(l->process->exe, p->exe);
    }
    return is_node;
}

static bool facts_store(const struct probe_request *r, const struct nodes *n, bool has_groups, struct drd_error *e)
{
    struct derived_record *record = xcalloc(n->facts + r->processes + 1, sizeof *record);
    struct finishing f = {.has_groups = has_groups};
    const int version = atoi(FACTS_VERSION);
    size_t count = 0;
    for (size_t i = 0; i < n->facts; i++) {
        const struct probed_fact *fact = &n->fact[i];
        const struct store_process *p = fact->life->process;
        const size_t at = f.out.length;
        f.life = fact->life;
        f.is_whole = n->mode[p - r->process] == PROBE_ALL;
        if (f.is_whole && (!i || n->fact[i - 1].life->process != p))
            record[count++] = (struct derived_record){p->number, .channel = PROBED_REPLACES};
        facts_decode(n->encoded.data + fact->at, fact->length, version, fact_finish, &f);
        record[count++] =
            (struct derived_record){p->number, fact->event, PROBED_STATED, (uint64_t)version, NULL, f.out.length - at};
    }
    for (size_t i = 0; i < r->processes; i++) {
        if (n->mode[i] == PROBE_ALL && has_ended_early(n, &r->process[i]))
            record[count++] = (struct derived_record){r->process[i].number, .channel = PROBED_REPLACES};
    }
    for (size_t i = 0, at = 0; i < count; at += record[i++].length)
        record[i].data = f.out.data + at;

    char *label = xasprintf("%s%s", n->applied->is_guessed ? PROBED_GUESSED : "", text_base_name(n->applied->name));
    const bool is_stored = derived_replace(r->store, DERIVED_FACT, record, count, PROBED_FACT, label, e) &&
                           derived_replace(r->store, DERIVED_NONE, NULL, 0, PROBE_TEXT_FACT, r->text ? r->text : "", e);
    free(label);
    free(record);
    free(f.out.data);
    return is_stored;
}

static size_t nodes_count(const struct nodes *n)
{
    size_t count = 0;
    for (size_t i = 0; i < n->lives; i++) {
        size_t k = 0;
        while (k < i && (n->life[k]->group != n->life[i]->group || !text_is(n->life[k]->id, n->life[i]->id)))
            k++;
        count += k == i && n->life[i]->is_announced;
    }
    return count;
}

/* A program may be linked with two libraries and use only the second. */
static bool nodes_find(struct nodes *n, const bool *wanted, struct drd_error *e)
{
    for (;;) {
        if (!nodes_read(n, wanted, e))
            return false;
        size_t used = 0;
        while (used < n->files && n->file[used] != n->applied)
            used++;
        if (n->lives || used + 1 >= n->files)
            return true;
        n->file += used + 1;
        n->files -= used + 1;
    }
}

bool probe_apply(const struct probe_request *r, struct probe_summary *summary, struct drd_error *e)
{
    struct probe_file *file[FILES_MOST];
    const struct probe_run run = {r->store, r->process, r->processes, !r->text, r->progress};
    enum probe_mode *mode = xcalloc(r->processes + 1, sizeof *mode);
    bool *wanted = xcalloc(r->processes + 1, sizeof *wanted);
    struct nodes n = {&run, file, probe_files_load(r, file, e), .mode = mode};
    for (size_t i = 0; i < r->processes; i++) {
        mode[i] = r->is_read && r->is_read[i] ? PROBE_APPLIES : PROBE_ALL;
        wanted[i] = true;
    }
    if (n.files && file[0]->packages)
        probe_programs_each(r, has_file, &(struct choice){file, false}, wanted);

    bool is_done = n.files && nodes_find(&n, wanted, e);
    if (is_done && !n.applied)
        is_done = error_set(e, DRD_EXIT_CANNOT, "%s fits no program of this run, or the program is missing",
                            r->text ? r->name : "no shipped probe file");
    if (is_done) {
        summary->clusters = clusters_assign(n.life, n.lives);
        summary->nodes = nodes_count(&n);
        summary->facts = n.facts;
        is_done = facts_store(r, &n, summary->clusters > 1, e);
    }
    nodes_fini(&n);
    probe_files_free(file);
    free(mode);
    free(wanted);
    return is_done;
}
