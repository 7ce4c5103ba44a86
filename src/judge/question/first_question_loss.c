/* After a restart that lost a term, a vote or an entry: the file to which it was written, and what the restart read. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cause/decision.h"
#include "flow/flow.h"
#include "question/first_question.h"
#include "util/alloc.h"
#include "util/text.h"
#include "why/anchors.h"

#define FILES_SHOWN 3

struct file_write {
    uint64_t event;
    size_t file;
};

/* A file under all its names. */
struct file {
    char *path;
    uint64_t removed, cut; /* the last such event of the earlier life; UINT64_MAX: after that life; 0: never */
    bool is_written;       /* in either life */
    bool is_read;          /* by the restart */
};

struct loss {
    const struct raft_witness *had, *lost;
    enum raft_fact_kind kind;
    uint64_t restart; /* the first event of the later life */
    struct file *file;
    struct file_write *write; /* of the earlier life */
    size_t files, writes;

    const struct fact_anchor *change; /* the first fact that shows the value */
    const struct fact_anchor *bound;  /* the same in `graph`; may be NULL */
    struct why_graph *graph;
    const struct file_write *save;
    uint32_t label; /* of the value: in `save`, or else in memory */
};

/* ---- files ---- */

static struct file *file_of(struct loss *l, const char *path)
{
    for (size_t i = l->files; i--;)
        if (!l->file[i].removed && text_is(l->file[i].path, path))
            return &l->file[i];
    struct file *f = ARRAY_ADD(l->file, l->files);
    *f = (struct file){.path = xstrdup(path)};
    return f;
}

static bool is_of_restart(const struct loss *l, const struct flow_at *at)
{
    return at->process == l->lost->process && at->sequence >= l->restart;
}

static uint64_t earlier_event(const struct loss *l, const struct flow_at *at)
{
    return at->process == l->had->process && !is_of_restart(l, at) ? at->sequence : UINT64_MAX;
}

static void write_see(void *context, const struct flow_write *w)
{
    struct loss *l = context;
    if (w->read_only || (w->begun.process != l->had->process && w->begun.process != l->lost->process))
        return;
    struct file *f = file_of(l, w->file->path);
    f->is_written = true;
    if (is_of_restart(l, &w->begun))
        return;
    *ARRAY_ADD(l->write, l->writes) = (struct file_write){w->begun.sequence, (size_t)(f - l->file)};
    if (w->done.sequence != w->begun.sequence)
        *ARRAY_ADD(l->write, l->writes) = (struct file_write){w->done.sequence, (size_t)(f - l->file)};
}

static void read_see(void *context, const struct flow_read *r)
{
    if (is_of_restart(context, &r->at))
        file_of(context, r->file->path)->is_read = true;
}

static void resize_see(void *context, struct flow_file *file, uint64_t size, const struct flow_at *at)
{
    struct file *f = file_of(context, file->path);
    if (!size && !f->is_read)
        f->cut = earlier_event(context, at);
}

static void removal_see(void *context, const char *path, const struct flow_at *at)
{
    file_of(context, path)->removed = earlier_event(context, at);
}

static void rename_see(void *context, const char *from, const char *to, const struct flow_at *at)
{
    struct loss *l = context;
    removal_see(l, to, at);
    for (size_t i = 0; i < l->files; i++) {
        char *old = l->file[i].path;
        if (l->file[i].removed || !text_starts(old, from) || !strchr("/", old[strlen(from)]))
            continue;
        l->file[i].path = xasprintf("%s%s", to, old + strlen(from));
        free(old);
    }
}

static void files_read(struct loss *l, struct store *s)
{
    const struct flow_handler handler = {l,
                                         .written = write_see,
                                         .read = read_see,
                                         .resized = resize_see,
                                         .renamed = rename_see,
                                         .removed = removal_see};
    struct drd_error ignored = {0};
    struct flow *flow = flow_create(&handler);
    struct timeline *timeline = timeline_open(s, &ignored);
    struct trace_event event;
    while (timeline && timeline_next(timeline, &event, &ignored) > 0) {
        flow_event(flow, &event);
        if (event.process == l->lost->process && event.sequence >= l->lost->sequence)
            break;
    }
    timeline_close(timeline);
    flow_destroy(flow);
}

static const struct file_write *write_at(const struct loss *l, uint64_t event)
{
    for (size_t i = 0; i < l->writes; i++)
        if (l->write[i].event == event)
            return &l->write[i];
    return NULL;
}

/* ---- the earlier life ---- */

static bool loss_recognize(struct why *w, const struct raft_break *b, struct loss *l)
{
    const struct fact_anchor *fact;
    const bool is_shorter = text_is(b->shape, "stated") || text_is(b->shape, "shorter") || text_is(b->shape, "leads");
    const bool is_vote = text_is(b->shape, "vote");
    if (b->class == RAFT_T15 ? !is_vote && !text_is(b->shape, "term") : b->class != RAFT_T14 || !is_shorter)
        return false;
    *l = (struct loss){&b->reason[0].at, &b->at, .kind = is_vote ? RAFT_FACT_VOTE : RAFT_FACT_TERM};
    if (is_shorter)
        l->kind = RAFT_FACT_APPEND;
    if (l->had->process != l->lost->process)
        return l->had->process != 0;
    for (size_t i = 0, count = anchors_facts(w, l->lost->process, &fact); i < count; i++)
        if (fact[i].kind == RAFT_FACT_STOP && fact[i].node == l->lost->node && fact[i].at.order < l->lost->order)
            l->restart = fact[i].at.sequence;
    return l->restart > l->had->sequence;
}

/* Finds where the node got the value, and the write if an adapter has read it. */
static void change_choose(struct loss *l, const struct raft_break *b, const struct fact_anchor *fact, size_t count)
{
    uint64_t term = 0;
    for (size_t i = 0; i < count; i++)
        term = fact[i].at.order == l->had->order ? fact[i].value[ANCHOR_TERM] : term;
    for (size_t i = 0; i < count && (!l->restart || fact[i].at.sequence <= l->restart); i++) {
        const struct fact_anchor *f = &fact[i];
        const bool has_it =
            l->kind == RAFT_FACT_APPEND ? f->value[ANCHOR_LOG] == b->index : f->value[ANCHOR_TERM] == term;
        if (f->node != l->lost->node || f->kind != l->kind || !has_it)
            continue;
        if (!l->change || l->change->value[ANCHOR_TERM] != f->value[ANCHOR_TERM]) {
            l->change = f;
            l->save = NULL;
        }
        if (f->source == ANCHOR_OF_WRITE && write_at(l, f->at.sequence)) {
            l->change = f;
            l->save = write_at(l, f->at.sequence);
        }
    }
}

/* If the run's facts are from the wire, only a graph has those of the node's memory. */
static void change_find(struct why *w, const struct raft_break *b, struct loss *l)
{
    const struct fact_anchor *fact;
    struct drd_error ignored = {0};
    size_t count = anchors_facts(w, l->had->process, &fact);
    change_choose(l, b, fact, count);
    if (l->save && w->is_brief)
        return;
    l->graph = why_graph_at(w, l->had->process, l->change ? l->change->at.sequence : l->had->sequence, &ignored);
    count = l->graph ? anchors_list(l->graph, &fact) : 0;
    if (l->change) {
        l->bound = count ? anchors_find(w, &l->change->at, &l->graph, &ignored) : NULL;
    } else {
        change_choose(l, b, fact, count);
        l->bound = l->change;
    }
}

static uint32_t source_of(const struct graph *g, uint32_t label)
{
    while ((graph_op(g, label)->kind == OP_MOVE || graph_op(g, label)->kind == OP_COPY) && graph_op(g, label)->input[0])
        label = graph_op(g, label)->input[0];
    return LABEL_OP(label);
}

/* Entries and log lines get copies of a term too. So only the first write counts, and only before the next entry. */
static void save_find(struct loss *l, const struct why_graph *g, const struct fact_anchor *change)
{
    const struct graph *graph = g->graph;
    const struct fact_anchor *fact;
    const uint32_t source = source_of(graph, l->label);
    uint64_t until = UINT64_MAX;
    for (size_t i = anchors_list(g, &fact); i-- && &fact[i] > change;)
        if (fact[i].node == change->node && fact[i].kind == RAFT_FACT_APPEND && l->kind != RAFT_FACT_APPEND)
            until = fact[i].at.sequence;
    for (size_t i = 0; source && i < graph->calls && graph->call[i].event < until && !l->save; i++) {
        const struct graph_call *c = &graph->call[i];
        const struct file_write *write =
            c->at.next > source && c->argument[0] > STDERR_FILENO ? write_at(l, c->event) : NULL;
        for (size_t k = 0; write && k < c->bytes && !l->save; k++) {
            if (source_of(graph, graph->written[c->first_byte + k]) != source)
                continue;
            l->save = write;
            l->label = graph->written[c->first_byte + k];
        }
    }
}

/* ---- words ---- */

static const char *short_path(const char *path)
{
    const char *name = text_base_name(path);
    const char *slash = name > path ? memrchr(path, '/', (size_t)(name - path - 1)) : NULL;
    return slash ? slash + 1 : path;
}

/* Libraries and settings are left out: a node never writes them. */
static void reads_write(const struct loss *l, FILE *out)
{
    size_t count = 0;
    for (size_t i = 0; i < l->files; i++)
        if (l->file[i].is_read && l->file[i].is_written && count++ < FILES_SHOWN)
            fprintf(out, "%s%s", count > 1 ? ", " : " The restart read ", short_path(l->file[i].path));
    if (count > FILES_SHOWN)
        fprintf(out, " and %zu more", count - FILES_SHOWN);
    fputs(count ? "." : "", out);
}

static const char *fate_of(const struct loss *l)
{
    const struct file *f = &l->file[l->save->file];
    if (f->cut > l->save->event)
        return ", which was emptied later";
    if (f->is_read)
        return "";
    return f->removed ? ", which was removed or replaced later" : ", and read nothing back from it";
}

/* A restarted node may have loaded what it has before its first message, so an even earlier life would have saved it.
 */
static bool may_be_loaded(struct why *w, const struct loss *l)
{
    const struct fact_anchor *fact;
    const struct store_process *p = store_process_find(w->names.process, w->names.processes, l->had->process);
    bool is_starting = p && p->incarnation > 1;
    for (size_t i = 0, count = anchors_facts(w, l->had->process, &fact); i < count; i++) {
        if (fact[i].node == l->lost->node && fact[i].at.sequence < l->change->at.sequence)
            is_starting = fact[i].kind == RAFT_FACT_STOP || (is_starting && !fact[i].type);
    }
    return is_starting;
}

static void note_add(struct why *w, const struct loss *l, struct why_answer *a)
{
    char text[WHY_TEXT] = "", what[2 * TEXT_MAX], event[STEP_NAME_SIZE];
    const char *node = step_node_name(&w->names, l->lost->node);
    const bool is_entry = l->kind == RAFT_FACT_APPEND;
    FILE *out = fmemopen(text, sizeof text - 1, "w");
    if (!out)
        return;
    snprintf(what, sizeof what, "%s%s %" PRIu64, l->kind == RAFT_FACT_VOTE ? "its vote of " : "",
             is_entry ? "index" : "term", l->change->value[is_entry ? ANCHOR_LOG : ANCHOR_TERM]);
    event_name(store_process_find(w->names.process, w->names.processes, l->had->process),
               l->save ? l->save->event : l->change->at.sequence, event, sizeof event);
    if (l->save)
        fprintf(out, "At %s, %s wrote %s to %s%s.", event, node, what, short_path(l->file[l->save->file].path),
                fate_of(l));
    else if (may_be_loaded(w, l))
        fprintf(out, "%s had %s at %s, right after an earlier restart.", node, what, event);
    else
        fprintf(out, "%s had %s at %s, and DRD found no write that saved it.", node, what, event);
    reads_write(l, out);
    fclose(out);
    why_note(a, "%s", text);
}

/* The first row is the statement that saved the value, or else the one that set it. */
static void earlier_life_add(struct why *w, struct loss *l, struct why_answer *a)
{
    struct why_start start = {.graph = l->graph};
    const struct fact_anchor *f = l->bound;
    bool is_made;
    const uint32_t statement =
        f ? anchors_start(&start, f, l->save ? ANCHOR_FIELDS : origin_field(l->kind), 0, &is_made) : 0;
    if (f && !l->save) {
        l->label = f->label[origin_field(l->kind)];
        save_find(l, start.graph, f);
    }
    if (l->save || (l->label && l->writes))
        note_add(w, l, a);
    if (statement && !w->is_brief)
        text_copy("before the restart", why_row_add(a, start.graph, WHY_RAN, statement, NULL)->remark,
                  sizeof a->row->remark);
}

bool first_question_loss(struct why *w, const struct verdict *v, struct why_answer *a, struct drd_error *e)
{
    const struct raft_break *b = v->cause.rule_break;
    struct loss l = {0};
    if (!b || !b->shape || !b->reasons || b->unrecorded || !loss_recognize(w, b, &l))
        return false;

    files_read(&l, w->store);
    change_find(w, b, &l);
    if (l.change)
        earlier_life_add(w, &l, a);
    for (size_t i = 0; i < l.files; i++)
        free(l.file[i].path);
    free(l.file);
    free(l.write);
    if (!a->notes && !a->rows)
        return false;

    char *says = decision_sentence(v);
    text_copy(says, a->title, sizeof a->title);
    free(says);
    return w->is_brief || first_question_rule(w, v, a, e) || a->notes;
}
