/* Histories that are told by marks alone, and whose mistake is behind what broke. A line of a history is a node and
 * what it states: "1 append 2 3 a; commit 2". Two nodes that do the same stand together: "12 term 2". */
#include <stdio.h>
#include <string.h>

#include "cause/cause.h"
#include "drd/drd.h"
#include "lib/check.h"
#include "lib/facts.h"

struct history {
    const char *name, *lines;
    enum raft_class class;
    unsigned node;
};

static const struct history histories[] = {
    {"a vote for an empty log",
     "12 term 1; vote 1 1\n1 role 1 2\n12 append 1 1 a\n12 commit 1; apply 1 1\n32 term 2; vote 2 3\n"
     "3 role 2 2; append 1 2 b\n2 truncate 0; append 1 2 b\n3 commit 1; apply 1 2",
     RAFT_T04, 2},
    {"a vote for an empty log, of five nodes",
     "1245 term 3; vote 3 1\n1 role 3 2\n124 append 1 3 a; append 2 3 b\n124 commit 2\n3245 term 4; vote 4 3\n"
     "3 role 4 2; append 1 4 c\n2 truncate 0; append 1 4 c\n5 append 1 4 c\n3 commit 1; apply 1 4",
     RAFT_T04, 2},
    {"a term that was forgotten without harm, before a vote for a log that is behind",
     "123 append 1 1 a\n3 term 2; vote 2 3\n3 restart\n3 term 1; append 1 1 a\n123 term 3; vote 3 1\n1 role 3 2\n"
     "12 append 2 3 b\n12 commit 2; apply 2 3\n32 term 4; vote 4 3\n3 role 4 2; append 2 4 c\n2 truncate 1; append 2 4 "
     "c\n"
     "3 commit 2; apply 2 4",
     RAFT_T04, 2},
    {"a term that was forgotten, and a second vote in it",
     "123 append 1 1 a\n13 term 2; vote 2 1\n1 role 2 2; append 2 2 b\n3 restart\n3 term 1; append 1 1 a\n"
     "23 term 2; vote 2 2\n2 role 2 2; append 2 2 c",
     RAFT_T15, 3},
    {"the first entry of the log, of an earlier term",
     "12 term 1; vote 1 1\n1 role 1 2; append 1 1 a\n23 term 2; vote 2 2\n2 role 2 2; append 1 2 b\n1 term 2; role 2 "
     "0\n"
     "13 term 3; vote 3 1\n1 role 3 2\n3 append 1 1 a\n1 commit 1; apply 1 1\n23 term 4; vote 4 2\n"
     "2 role 4 2; append 2 4 c\n3 truncate 0; append 1 2 b; append 2 4 c\n23 commit 2; apply 1 2; apply 2 4",
     RAFT_T07, 1},
    {"a log that is gone after a start",
     "123 term 1; vote 1 1\n1 role 1 2\n123 append 1 1 a\n13 append 2 1 b\n13 commit 2; apply 1 1; apply 2 1\n3 "
     "restart\n"
     "3 truncate 0\n23 term 2; vote 2 2\n2 role 2 2; append 2 2 c\n3 append 1 1 a; append 2 2 c\n"
     "23 commit 2; apply 1 1; apply 2 2",
     RAFT_T14, 3},
    {"a log that is shorter after a start, of a node that is elected itself",
     "123 term 1; vote 1 1\n1 role 1 2\n123 append 1 1 a\n13 append 2 1 b; append 3 1 c\n13 commit 3\n3 restart\n"
     "3 truncate 1\n32 term 2; vote 2 3\n3 role 2 2; append 2 2 d\n2 append 2 2 d\n23 commit 2; apply 2 2",
     RAFT_T14, 3},
    {"an entry that others counted, and that was lost at a restart",
     "123 append 1 1 a\n123 term 2; vote 2 1\n1 role 2 2\n12 append 2 2 b; append 3 2 c\n1 commit 3; apply 2 2; apply "
     "3 2\n"
     "2 restart\n2 truncate 2\n23 term 3; vote 3 2\n2 role 3 2\n3 append 2 2 b\n23 append 3 3 d\n"
     "23 commit 3; apply 2 2; apply 3 3",
     RAFT_T14, 2},
    {"a snapshot that came late",
     "123 term 1; vote 1 1\n1 role 1 2\n123 append 1 1 a; append 2 1 b; append 3 1 c\n"
     "123 commit 3; apply 1 1 A; apply 2 1 AB; apply 3 1 ABC\n2 snapshot 1 1 A\n123 append 4 1 d\n123 commit 4\n"
     "2 apply 4 1 AD\n13 apply 4 1 ABCD",
     RAFT_T16, 2},
    {"an entry of who led the term before",
     "123 append 1 1 a\n12 term 2; vote 2 1\n1 role 2 2\n23 term 3; vote 3 2\n2 role 3 2\n"
     "1 term 3; append 2 3 b; role 3 0\n23 append 2 3 c\n23 commit 2; apply 2 3\n1 commit 2; apply 2 3",
     RAFT_T18, 1},
    {"an entry of who led the term before, after that of the leader",
     "123 append 1 1 a\n12 term 2; vote 2 1\n1 role 2 2\n23 term 5; vote 5 2\n2 role 5 2; append 2 5 c\n"
     "1 term 5; append 2 5 b; role 5 0\n3 append 2 5 c\n23 commit 2; apply 2 5\n1 commit 2; apply 2 5",
     RAFT_T18, 1},
    {"a snapshot that is written late",
     "123 term 1; vote 1 1\n1 role 1 2\n123 append 1 1 a; append 2 1 b\n123 commit 2; apply 1 1 A; apply 2 1 AB\n"
     "3 snapshot 1 1 A\n123 append 3 1 c\n123 commit 3; apply 3 1 ABC",
     RAFT_T00, 0},
    {"a log that is read back after a start",
     "123 term 1; vote 1 1\n1 role 1 2\n123 append 1 1 a; append 2 1 b\n123 commit 2\n3 restart\n"
     "3 truncate 0; append 1 1 a; append 2 1 b\n23 term 2; vote 2 2\n2 role 2 2; append 3 2 c\n3 append 3 2 c\n"
     "23 commit 3; apply 3 2",
     RAFT_T00, 0},
    {"the first leader of a cluster",
     "123 term 1; vote 1 1\n1 role 1 2; append 1 1 a\n2 append 1 1 a\n1 commit 1\n2 commit 1\n3 append 1 1 a\n3 commit "
     "1",
     RAFT_T00, 0},
    {"a leader that steps down after the entries of the next came",
     "123 append 1 1 a\n12 term 2; vote 2 1\n1 role 2 2\n23 term 3; vote 3 2\n2 role 3 2; append 2 3 b\n"
     "1 term 3; append 2 3 b; role 3 0\n23 commit 2",
     RAFT_T00, 0},
};

static void state_mark(struct facts *f, unsigned node, const char *mark)
{
    static const struct {
        const char *name;
        enum raft_fact_kind kind;
    } kinds[] = {{"term", RAFT_FACT_TERM},         {"vote", RAFT_FACT_VOTE},        {"role", RAFT_FACT_ROLE},
                 {"append", RAFT_FACT_APPEND},     {"apply", RAFT_FACT_APPLY},      {"commit", RAFT_FACT_COMMIT},
                 {"truncate", RAFT_FACT_TRUNCATE}, {"snapshot", RAFT_FACT_SNAPSHOT}};
    char name[16] = "", text[16] = "";
    unsigned long a = 0, b = 0;
    sscanf(mark, "%15s %lu %lu %15s", name, &a, &b, text);
    if (!strcmp(name, "restart")) {
        facts_restart(f, node);
        return;
    }
    size_t i = 0;
    while (strcmp(kinds[i].name, name) != 0)
        i++;
    const uint64_t digest = *text ? drd_digest(text, strlen(text)) : 0;
    bool is_term = kinds[i].kind <= RAFT_FACT_ROLE && kinds[i].kind >= RAFT_FACT_TERM;
    struct raft_fact fact = {.kind = kinds[i].kind,
                             .term = is_term ? a : b,
                             .index = is_term ? 0 : a,
                             .role = (int)b,
                             .entry = {.index = a, .term = b, .digest = digest, .type = 'c'}};
    if (fact.kind == RAFT_FACT_VOTE)
        snprintf(fact.peer, sizeof fact.peer, "%lu", b);
    facts_tell(f, node, &fact);
}

static void play(struct facts *f, const char *lines)
{
    char text[2048];
    snprintf(text, sizeof text, "%s", lines);
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
        char *marks = strchr(line, ' ');
        for (char *node = line; node < marks; node++) {
            char copy[512];
            snprintf(copy, sizeof copy, "%s", marks);
            for (char *left = copy, *mark; (mark = strsep(&left, ";"));)
                state_mark(f, (unsigned)(*node - '0'), mark);
        }
    }
    raft_model_finish(f->model);
}

/* Does a line begin with it? */
static bool takes_part(const char *lines, unsigned node)
{
    for (const char *line = lines; line; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (memchr(line, '0' + (int)node, strcspn(line, " ")))
            return true;
    }
    return false;
}

static void mistakes(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof histories / sizeof *histories; i++) {
        const struct history *h = &histories[i];
        struct facts f;
        struct cause c;
        facts_init(&f, 6); /* s0 says nothing */
        for (unsigned node = 1; node < 6; node++) {
            struct raft_fact id = {.kind = RAFT_FACT_NODE};
            snprintf(id.peer, sizeof id.peer, "%u", node);
            if (takes_part(h->lines, node))
                facts_tell(&f, node, &id);
        }
        play(&f, h->lines);
        print_message("%s\n", h->name);
        assert_int_equal(f.model->findings > 0, h->class != RAFT_T00);
        cause_find(&c, f.model, raft_finding_first(f.model), NULL);
        if (h->class == RAFT_T00) {
            assert_null(c.rule_break);
        } else {
            assert_non_null(c.rule_break);
            assert_string_equal(raft_classes[c.rule_break->class].id, raft_classes[h->class].id);
            assert_int_equal(f.model->node[c.rule_break->at.node].name[1] - '0', h->node);
        }
        facts_fini(&f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(mistakes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
