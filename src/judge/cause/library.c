#include "cause/library.h"

#include <stdlib.h>

#include "probe/apply.h"
#include "probe/file.h"
#include "store/own_probes.h"
#include "util/text.h"

static bool is_listed(const struct probe_file *f, const struct raft_break *b)
{
    char name[80];
    snprintf(name, sizeof name, "%s %s", raft_classes[b->class].id, b->shape);
    for (size_t i = 0; i < f->known_breaks; i++) {
        if (text_is(f->known_break[i], name))
            return true;
    }
    return false;
}

/* "hashicorp/raft" of "github.com/hashicorp/raft" */
static const char *without_host(const char *package)
{
    const char *slash = strchr(package, '/');
    return slash && memchr(package, '.', (size_t)(slash - package)) ? slash + 1 : package;
}

static void file_apply(const struct probe_file *f, struct raft_model *m, const struct run *run)
{
    const char *program = "";
    char package[RAFT_NODE_NAME] = "";
    for (struct raft_break *b = m->rule_break; b < m->rule_break + m->breaks; b++) {
        const struct store_process *p = store_process_find(run->process, run->processes, b->at.process);
        if (!p || *b->library || !is_listed(f, b))
            continue;
        if (!text_is(p->exe, program))
            probe_package_find(&(struct probe_request){run->store, p, .processes = 1}, f, package);
        program = p->exe;
        text_copy(without_host(package), b->library, sizeof b->library);
    }
}

void library_breaks_mark(struct raft_model *m, const struct run *run)
{
    if (!m->breaks)
        return;

    struct own_probes own;
    own_probes_find(run->store, &own);
    struct probe_file *f = own.text ? probe_file_parse(own.name, own.text, NULL) : NULL;
    if (f)
        file_apply(f, m, run);
    probe_file_free(f);
    free(own.text);
    for (size_t i = 0; (f = probe_file_shipped(i)) != NULL; i++)
        file_apply(f, m, run);
}

static bool is_of_service(const struct raft_model *m, const struct raft_break *b)
{
    return raft_break_grade(m, b) == GRADE_SEEN && !*b->library;
}

/* The authors of a service cannot repair its library. A test with faults inside its process may be the library's own.
 */
bool verdict_rule_fails(const struct verdict *v)
{
    const struct raft_break *first = v->cause.rule_break;
    if (!first || raft_break_grade(v->model, first) != GRADE_SEEN)
        return false;
    if (!v->is_service)
        return v->has_inside_faults;

    /* Only --linearizable asks for reads that are up to date, and the workload checks that promise itself. */
    bool has_promised_rule = false;
    for (const struct raft_break *b = v->model->rule_break; b < v->model->rule_break + v->model->breaks; b++)
        has_promised_rule |= is_of_service(v->model, b) && b->class != RAFT_T21;
    return has_promised_rule && is_of_service(v->model, first);
}
