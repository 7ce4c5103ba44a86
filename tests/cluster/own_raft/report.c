#include "report.h"

#include <drd/drd.h>
#include <string.h>

/* Marks the changes that turn `marked` into `log`, and makes them. */
static void mark_log(struct log *marked, const struct log *log)
{
    const int base = log_base(log);
    if (base > log_base(marked)) {
        const int old_last = log_last(marked);
        log_compact(marked, base, log_term(log, base));
        drd_snapshot(base, log_term(log, base), 0);
        if (old_last > log_last(marked))
            drd_truncate(base);
    }
    for (int i = base + 1; i <= log_last(marked); i++) {
        if (i > log_last(log) || log_term(marked, i) != log_term(log, i)) {
            log_truncate(marked, i - 1);
            drd_truncate(i - 1);
        }
    }
    for (int i = log_last(marked) + 1; i <= log_last(log); i++) {
        const struct entry entry = log_entry(log, i);
        log_append(marked, entry);
        drd_append_entry(i, entry.term, entry.command, strlen(entry.command));
    }
}

/* Marks number the nodes from 1, whatever their ids in messages are. */
static void mark_state(const struct node *n, enum occasion occasion)
{
    static struct node marked;
    const bool is_new_term = occasion == AT_START || n->current_term != marked.current_term;
    if (occasion == AT_START)
        drd_node(n->self + 1);
    if (is_new_term)
        drd_term(n->current_term);
    if (n->voted_for != NOBODY && (is_new_term || n->voted_for != marked.voted_for))
        drd_vote(n->current_term, n->voted_for + 1);
    if (is_new_term || n->role != marked.role)
        drd_role(n->current_term, n->role);
    mark_log(&marked.log, &n->log);
    if (n->commit_index != marked.commit_index)
        drd_commit(n->commit_index);
    marked = *n;
}

void report_state(const struct node *n, enum occasion occasion)
{
    node_tell_truth(n);
    if (setting_is("state", "marks"))
        mark_state(n, occasion);
    const bool is_even = n->self % 2 == 0;
    if (setting_is("state", "printed") || (setting_is("state", "some-print") && is_even))
        print_state(n, occasion);
}
