/* The lines of the hooks: which fields DRD chooses, and which writes it joins. */
#include <inttypes.h>
#include <stdlib.h>

#include "lib/check.h"
#include "printed/state_command.h"
#include "printed/watch_command.h"
#include "printed/watch_guess.h"
#include "printed/watch_steps.h"
#include "printed/watch_value.h"
#include "util/alloc.h"
#include "util/text.h"

#define LINES(...) ((const char *const[]){__VA_ARGS__, NULL})
#define NS_PER_MS 1000000

/* A row is "PROCESS.THREAD MS", and then `send`, `receive`, `wait`, or the keys that have changed. Quotes are single.
 */
struct row {
    struct flow_at at;
    const char *rest;
};

static struct row row_of(const char *text, size_t number)
{
    char *rest;
    struct row r = {.at = {.process = (uint32_t)strtoul(text, &rest, 10), .sequence = number + 1}};
    r.at.thread = (uint32_t)strtoul(rest + 1, &rest, 10);
    r.at.time = strtoull(rest, &rest, 10) * NS_PER_MS;
    r.rest = rest + 1;
    return r;
}

/* `latest` has the previous line of each process. */
static json_t *line_of(const struct row *r, json_t *latest[])
{
    char *text = xasprintf("{%s}", r->rest);
    for (char *quote = text; (quote = strchr(quote, '\''));)
        *quote = '"';
    json_t *changes = json_loads(text, 0, NULL), *line = json_copy(latest[r->at.process]) ?: json_object();
    assert_non_null(changes);
    json_object_update(line, changes);
    json_decref(changes);
    json_decref(latest[r->at.process]);
    free(text);
    latest[r->at.process] = line;
    return line;
}

static void step_print(void *out, const struct flow_at *at, struct state_line *line, bool is_usable)
{
    assert_true(is_usable);
    fprintf(out, "[%s@%" PRIu64 " term=%" PRIu64, line->id, at->sequence, line->term);
    if (line->has[STATE_VOTE])
        fprintf(out, " vote=%s", line->vote);
    if (line->has[STATE_COMMIT])
        fprintf(out, " commit=%" PRId64, line->commit);
    if (line->members)
        fprintf(out, " members=%zu", line->members);
    for (size_t i = 0; i < line->entries; i++)
        fprintf(out, " %" PRId64 "=%s", line->first + (int64_t)i, (char *)line->texts.data + line->entry[i].offset);
    fputs(line->is_late ? " late]" : "]", out);
}

static void rows_read(const char *const *text, struct watch_guess *g, struct watch_steps *steps)
{
    json_t *latest[8] = {0};
    for (size_t i = 0; text[i]; i++) {
        const struct row r = row_of(text[i], i);
        json_t *line = *r.rest == '\'' ? line_of(&r, latest) : NULL;
        json_t *state = line && steps ? watch_guess_apply(g, r.at.process, line, "name") : NULL;
        if (line && !steps)
            watch_guess_see(g, r.at.process, line);
        if (state)
            watch_steps_see(steps, &r.at, line, state);
        if (steps && text_is(r.rest, "send"))
            watch_steps_see_call(steps, &r.at, OUTPUT_SENDS);
        else if (steps && !line)
            watch_steps_see_call(steps, &r.at, text_is(r.rest, "wait") ? OUTPUT_WAITS : OUTPUT_RECEIVES);
    }
    for (size_t i = 0; i < sizeof latest / sizeof *latest; i++)
        json_decref(latest[i]);
}

static void steps_check(const char *const *text, const char *expected)
{
    char *printed;
    size_t size;
    FILE *out = xopen_memstream(&printed, &size);
    struct watch_guess *g = watch_guess_create(true);
    struct watch_steps steps = {.context = out, .step = step_print};
    rows_read(text, g, NULL);
    assert_true(watch_guess_finish(g));
    rows_read(text, g, &steps);
    watch_steps_finish(&steps);
    fclose(out);
    assert_string_equal(printed, expected);
    watch_guess_destroy(g);
    free(printed);
}

/* `wanted` and `unwanted` are parts of the guessed file. */
static void guess_check(const char *const *text, const char *const *wanted, const char *const *unwanted)
{
    struct watch_guess *g = watch_guess_create(false);
    rows_read(text, g, NULL);
    assert_true(watch_guess_finish(g));
    char *file = watch_guess_file(g);
    for (; *wanted; wanted++) {
        if (!strstr(file, *wanted))
            fail_msg("%s is not in:\n%s", *wanted, file);
    }
    if (text_has_any(file, unwanted))
        fail_msg("a wrong field is in:\n%s", file);
    free(file);
    watch_guess_destroy(g);
}

/* The rows are put together from several literals. NOLINTBEGIN(bugprone-suspicious-missing-comma) */

static void ids_and_votes(void **state)
{
    (void)state;
    /* The cluster's name is the same everywhere, the leader's id changes, and the votes name ports. */
    guess_check(LINES("1.0 0 'id':{'cluster':'c','leader':null,'number':1,'port':71},'term':{'old':0,'now':0},"
                      "'vote':{'count':0,'for':null},'file':'node n Server'",
                      "2.0 0 'id':{'cluster':'c','leader':null,'number':2,'port':72},'term':{'old':0,'now':0}",
                      "1.0 1 'term':{'old':0,'now':1},'vote':{'count':7,'for':71}",
                      "2.0 2 'id':{'cluster':'c','leader':71,'number':2,'port':72},'term':{'old':0,'now':1}",
                      "2.0 3 'id':{'cluster':'c','leader':72,'number':2,'port':72},'term':{'old':0,'now':2}"),
                LINES("watched\nnode n Server\n", "id         port", "term       now", "vote       for"),
                LINES("number"));
    guess_check(
        LINES("1.0 0 'id':{'id':1},'term':{'term':1},'vote':{'votes':9}", "2.0 0 'id':{'id':2},'term':{'term':1}"),
        LINES("id         id", "WRITE THIS LINE: vote"), LINES("votes"));
    /* The hook finds the object that holds both this one and the log. */
    guess_check(LINES("1.0 0 'id':{'id':1},'term':{'term':0},'vote':{'vote':null}",
                      "1.0 1 'id':{'own.id':1},'term':{'own.term':0},'vote':{'own.vote':null}",
                      "1.0 2 'term':{'own.term':1},'vote':{'own.vote':1}"),
                LINES("id         own.id", "term       own.term", "vote       own.vote"), LINES("LINE: id"));
    /* A configuration holds the saved state, and looks like a node until the real node is built. */
    guess_check(LINES("1.0 0 'id':{'id':1},'term':{'saved.term':1},'vote':{'saved.vote':1}",
                      "1.0 1 'node':2,'term':{'term':1},'vote':{'vote':1}", "1.0 2 'term':{'term':2}"),
                LINES("term       term", "vote       vote"), LINES("saved"));
}

#define VOTER(id) #id ".0 0 'id':{'id':" #id "},'term':{'t':0},'vote':{'v':0},'role':{'r':'follower'}"
#define TURN(id, term, vote, role) #id ".0 1 'term':{'t':" #term "},'vote':{'v':" #vote "},'role':{'r':'" #role "'}"
#define VOTERS VOTER(1), VOTER(2), VOTER(3)

static void counts_of_votes(void **state)
{
    (void)state;
    const char *const *is_count = LINES("WRITE THIS LINE: vote"), *const *is_vote = LINES("vote       v");
    guess_check(LINES(VOTERS, TURN(1, 1, 1, candidate), TURN(2, 1, 0, follower), TURN(1, 1, 2, leader)), is_count,
                is_vote);
    guess_check(LINES(VOTERS, TURN(2, 1, 1, candidate), TURN(2, 1, 2, leader)), is_count, is_vote);
    guess_check(LINES(VOTERS, TURN(1, 1, 1, candidate), TURN(2, 1, 1, candidate), TURN(3, 1, 1, candidate),
                      TURN(1, 2, 1, candidate), TURN(1, 2, 2, leader)),
                is_count, is_vote);

    /* A candidate and a follower vote twice. */
    guess_check(LINES(VOTERS, TURN(1, 1, 1, candidate), TURN(2, 1, 2, candidate), TURN(1, 1, 2, candidate)), is_vote,
                is_count);
    guess_check(LINES(VOTERS, TURN(1, 1, 1, candidate), TURN(2, 1, 2, candidate), TURN(3, 1, 1, follower),
                      TURN(3, 1, 2, follower)),
                is_vote, is_count);
}

static void roles_and_members(void **state)
{
    (void)state;
    guess_check(LINES("1.0 0 'id':{'id':1},'term':{'t':1},'role':{'status':'follower','flag\\nleader true':'leader'},"
                      "'members':{'voters':[1,2],'peers':[2,3]}",
                      "2.0 0 'id':{'id':2},'term':{'t':1},'members':{'voters':[],'peers':['1','3']}",
                      "3.0 0 'id':{'id':3},'term':{'t':1},'members':{'voters':[3],'peers':[1,2,3]}"),
                LINES("role       flag\n    leader     true\n", "members    peers"), LINES("voters"));

    /* Connections are lost, and an address names no node. */
    guess_check(LINES("1.0 0 'id':{'id':1},'term':{'t':1},'role':{'r':'leader'},'members':{'open':[2],'hosts':['b']}",
                      "2.0 0 'id':{'id':2},'term':{'t':1},'members':{'open':[1],'hosts':['a']}",
                      "2.0 1 'members':{'open':[],'hosts':['a']}", "2.0 2 'members':{'open':[1],'hosts':['a']}"),
                LINES("WRITE THIS LINE: members"), LINES("open"));
}

#define AT(id, term, state, commit) #id ".0 1 'term':{'t':" #term "},'role':{'s':" #state "},'commit':{'c':" #commit "}"
#define BORN(id) #id ".0 0 'id':{'id':" #id "},'term':{'t':0},'role':{'s':0},'commit':{'c':0}"

static void unnamed_roles(void **state)
{
    (void)state;
    guess_check(LINES(BORN(1), BORN(2), AT(1, 1, 4, 0), AT(2, 1, 0, 0), AT(1, 1, 'boss', 0), AT(1, 1, 'boss', 1),
                      AT(2, 1, 0, 1)),
                LINES("role       s\n    leader     \"boss\"\n    candidate  4\n"), LINES("LINE: role"));
    /* The field is the state machine's. */
    guess_check(LINES(BORN(1), BORN(2), AT(1, 1, 0, 0), AT(2, 1, 0, 0), AT(1, 1, 7, 1), AT(2, 1, 7, 1), AT(1, 1, 8, 2),
                      AT(2, 1, 8, 2), AT(1, 1, 9, 3), AT(2, 1, 9, 3)),
                LINES("WRITE THIS LINE: role"), LINES("leader"));
}

/* The hook has found the nodes in their only term. */
static void idle_term(void **state)
{
    (void)state;
    guess_check(LINES("1.0 0 'id':{'id':1},'term':{'n.term':1,'n.round':1},'vote':{'n.vote':1}",
                      "2.0 0 'id':{'id':2},'term':{'n.term':1,'n.round':1},'vote':{'n.vote':1}",
                      "1.0 1 'term':{'n.term':1,'n.round':2}"),
                LINES("term       n.term", "vote       n.vote"), LINES("round"));
}

#define LOG_FILE "'file':'node n Node\\nlog n.log, 1\\nentry i, e.term'"

static void idle_log(void **state)
{
    (void)state;
#define EARLY_COMMIT "1.0 0 'term':{'t':1},'commit':{'c':0},'first':1,'log':[]," LOG_FILE, "1.0 1 'commit':{'c':1}"
    guess_check(LINES(EARLY_COMMIT), LINES("WRITE THESE LINES: log"), LINES("n.log"));
    guess_check(LINES(EARLY_COMMIT, "1.0 2 'log':[[1,{'e.key':'a'}]]"), LINES("n.log, 1"), LINES("THESE LINES"));
}

static void commands(void **state)
{
    (void)state;
    /* A bug changes one value of three. The socket always differs. */
    guess_check(LINES("1.0 0 'id':{'id':1},'term':{'t':1}," LOG_FILE ",'first':1,'log':[[1,{'k':'a','v':'1','s':'5'}],"
                      "[1,{'k':'b','v':'2','s':'5'}],[1,{'k':'c','v':'3','s':'6'}]]",
                      "2.0 0 'id':{'id':2},'term':{'t':1},'first':1,'log':[[1,{'k':'a','v':'1','s':''}],"
                      "[1,{'k':'b','v':'9','s':''}],[1,{'k':'c','v':'3','s':''}]]"),
                LINES("entry      i, e.term, join(k, v)\n", "# s is not compared"), LINES("WRITE THESE"));

    /* The nodes count acknowledgements in `n`, once before the hook sees it. A bug overwrites each `v`, and one `op` of
     * three. */
#define ENTRY(op, v, n) "[1,{'op':'" #op "','v':'" #v "','n':'" #n "'}]"
#define FRESH "'term':{'t':1},'first':1,'log':[" ENTRY(set, a, 1) "," ENTRY(set, b, 1) "," ENTRY(set, c, 2) "]"
    guess_check(LINES("1.0 0 'id':{'id':1}," LOG_FILE "," FRESH, "2.0 0 'id':{'id':2}," FRESH,
                      "1.0 1 'log':[" ENTRY(set, x, 2) "," ENTRY(set, y, 3) "," ENTRY(del, z, 2) "]",
                      "2.0 1 'log':[" ENTRY(set, a, 3) "," ENTRY(set, b, 2) "," ENTRY(del, c, 2) "]"),
                LINES("join(op, v)\n", "# n is not compared"), LINES("WRITE THESE"));

    /* A bug of the leader, or of a follower, overwrites each `op`. */
#define SPOILED "'log':[" ENTRY(del, a, 1) "," ENTRY(del, b, 1) "," ENTRY(del, c, 2) "]"
    guess_check(LINES("1.0 0 'id':{'id':1}," LOG_FILE "," FRESH, "2.0 0 'id':{'id':2}," FRESH, "1.0 1 " SPOILED),
                LINES("join(op, v, n)\n"), LINES("not compared"));
    guess_check(LINES("1.0 0 'id':{'id':1}," LOG_FILE "," FRESH, "2.0 0 'id':{'id':2}," FRESH, "2.0 1 " SPOILED),
                LINES("join(op, v, n)\n"), LINES("not compared"));

    /* A bug overwrites the only entry. */
    guess_check(LINES("1.0 0 'id':{'id':1},'term':{'t':1}," LOG_FILE ",'first':1,'log':[" ENTRY(set, a, 1) "]",
                      "1.0 1 'log':[" ENTRY(set, b, 1) "]"),
                LINES("join(op, v, n)\n"), LINES("not compared"));
}

/* Each node holds one copy of an entry. */
static void copies_check(const char *const *copy, const char *const *expected)
{
    struct watch_commands all = {.is_given = true};
    json_t *entries = json_array();
    for (size_t i = 0; copy[i]; i++) {
        json_array_append_new(entries, json_pack("[i{ss}]", 1, "c", copy[i]));
        watch_commands_see(&all, i, 1, json_array_get(entries, i));
    }
    for (size_t i = 0; copy[i]; i++) {
        json_t *applied = watch_commands_apply(&all, 1, json_array_get(entries, i));
        assert_string_equal(json_string_value(json_array_get(applied, 1)), expected[i]);
        json_decref(applied);
    }
    json_decref(entries);
    watch_commands_fini(&all);
}

static void marked_values(void **state)
{
    (void)state;
    assert_true(watch_values_may_be_equal("[a, \1\2, z]", "[a, [1, 2], z]", false));
    assert_true(watch_values_may_be_equal("[a, 7]", "[a, \1x\2]", false));
    assert_true(watch_values_may_be_equal("\1x\2", "\1y\2", true));
    assert_false(watch_values_may_be_equal("\1x\2", "\1y\2", false));
    assert_false(watch_values_may_be_equal("[\1\2, a, \1\2]", "[\1\2, b, \1\2]", false));
    assert_false(watch_values_may_be_equal("[\1\2, a]", "[None, b]", false));

    /* An unread value takes the text of the only copy that it may equal, and is unknown beside two such copies. */
    copies_check(LINES("a \1\2", "a 1", "b 1"), LINES("a 1", "a 1", "b 1"));
    copies_check(LINES("\1\2", "1", "2"), LINES("?" STATE_COMMAND_UNKNOWN, "1", "2"));
    copies_check(LINES("\1x\2 \1\2", "\1x\2 None", "\1y\2 None"), LINES("x None", "x None", "y None"));
    /* An encoding has rounded a date. */
    copies_check(LINES("a \1x.y\2", "a \1x\2", "b \1x\2"), LINES("a ?", "a ?", "b ?"));
}

#define START "1.0 0 'id':{'id':1},'term':{'t':1},'wrote':['log'],'at':'x',"
#define A "[1,{'c':'a'}]"
#define B "[1,{'c':'b'}]"
#define C "[2,{'c':'c'}]"

static void joined_writes(void **state)
{
    (void)state;
    /* The commit index is raised before the entry is replaced. */
    steps_check(LINES(START "'commit':{'c':0},'first':1,'log':[" A "," B "]", "1.0 1 wait",
                      "1.0 2 'commit':{'c':2},'first':2,'log':[" B "]", "1.0 2 'first':1,'log':[" A "]",
                      "1.0 2 'log':[" A "," C "]", "1.0 2 send"),
                "[1@1 term=1 commit=0 1=a 2=b][1@5 term=1 commit=2 1=a 2=c]");
    /* Only the changed end comes with each write. */
    steps_check(LINES(START "'first':1,'log':[]", "1.0 1 wait", "1.0 2 'log':[" A "]", "1.0 2 'log':[" A "," B "]",
                      "1.0 2 'first':2,'log':[" B "," C "]"),
                "[1@1 term=1][1@5 term=1 1=a 2=b 3=c]");
    /* A thread that waits on a queue shows no end of its steps. */
    steps_check(LINES(START "'role':{'r':'leader'},'first':1,'log':[]", "1.0 1 wait", "1.0 2 'log':[" A "]",
                      "1.0 99 'log':[" A "," B "]", "1.0 99 'role':{'r':'follower'}"),
                "[1@1 term=1][1@3 term=1 1=a][1@4 term=1 1=a 2=b][1@5 term=1 1=a 2=b]");
    /* The candidate's first vote for itself is still in the old term. */
    steps_check(LINES(START "'vote':{'v':2}", "1.0 1 wait", "1.0 2 'vote':{'v':1}", "1.0 2 'vote':{'v':null}",
                      "1.0 2 'term':{'t':2}", "1.0 2 'vote':{'v':1}"),
                "[1@1 term=1 vote=2][1@5 term=2 vote=null][1@6 term=2 vote=1]");
    /* Two votes stay apart, even without a send. */
    steps_check(LINES(START "'vote':{'v':null}", "1.0 1 wait", "1.0 2 'vote':{'v':2}", "1.0 3 'vote':{'v':3}"),
                "[1@1 term=1 vote=null][1@3 term=1 vote=2][1@4 term=1 vote=3]");
}

static void truncations(void **state)
{
    (void)state;
#define CUT START "'first':1,'log':[" A "," B "]", "1.0 1 wait", "1.0 2 'log':[" A "]"
    steps_check(LINES(CUT, "1.1 2 send", "1.0 3 'log':[" A "," B "]"), "[1@1 term=1 1=a 2=b][1@5 term=1 1=a 2=b]");
    steps_check(LINES(CUT, "1.0 2 send", "1.0 3 'log':[" A "," B "]"),
                "[1@1 term=1 1=a 2=b][1@3 term=1 1=a][1@5 term=1 1=a 2=b]");
    /* Another thread has sent the reply, and the entry comes back with a later request. */
    steps_check(LINES(CUT, "1.1 2 send", "1.0 99 'log':[" A "," B "]"),
                "[1@1 term=1 1=a 2=b][1@3 term=1 1=a][1@5 term=1 1=a 2=b]");
    steps_check(LINES(CUT), "[1@1 term=1 1=a 2=b]");
}

static void restarts(void **state)
{
    (void)state;
    /* The constructor's values, and each half of the loading, would look like a loss. */
    steps_check(LINES(START "'first':1,'log':[" A "]", "1.0 1 send",
                      "2.0 5 'id':{'id':1},'term':{'t':0},'first':1,'log':[]", "2.0 6 wait", "2.1 7 'term':{'t':1}",
                      "2.1 7 wait", "2.0 7 send", "2.1 8 'log':[" A "]", "2.1 9 receive"),
                "[1@1 term=1 1=a][1@8 term=1 1=a]");
    /* The last step of a killed process comes before the next life. */
    steps_check(LINES(START "'vote':{'v':null}", "1.0 1 wait", "1.0 2 'term':{'t':2}",
                      "2.0 5 'id':{'id':1},'term':{'t':1}", "2.0 6 wait"),
                "[1@1 term=1 vote=null][1@3 term=2 vote=null][1@4 term=1]");
}

static void unseen_writes(void **state)
{
    (void)state;
    steps_check(LINES(START "'first':1,'log':[]", "1.0 1 wait", "1.0 2 'wrote':['commit'],'log':[" A "]"),
                "[1@1 term=1][1@3 term=1 1=a late]");
}

/* NOLINTEND(bugprone-suspicious-missing-comma) */

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_and_votes), cmocka_unit_test(roles_and_members), cmocka_unit_test(idle_log),
        cmocka_unit_test(commands),      cmocka_unit_test(joined_writes),     cmocka_unit_test(truncations),
        cmocka_unit_test(restarts),      cmocka_unit_test(unseen_writes),     cmocka_unit_test(counts_of_votes),
        cmocka_unit_test(marked_values), cmocka_unit_test(unnamed_roles),     cmocka_unit_test(idle_term),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
