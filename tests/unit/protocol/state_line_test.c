/* State lines: their syntax, and the facts that a series of them gives. */
#include <inttypes.h>
#include <stdlib.h>

#include "lib/check.h"
#include "printed/state_command.h"
#include "printed/state_copies.h"
#include "printed/state_node.h"
#include "printed/state_tails.h"
#include "raft/model.h"
#include "sources/facts.h"
#include "util/alloc.h"
#include "util/text.h"

#define SEND "send" /* in place of a line: the process of the previous line sends something */
#define LINES(...) ((const char *const[]){__VA_ARGS__, NULL})

static void fact_print(void *out, const struct raft_fact *f)
{
    switch (f->kind) {
    case RAFT_FACT_NODE: fprintf(out, "[%s] ", f->peer); break;
    case RAFT_FACT_START: fputs("restart ", out); break;
    case RAFT_FACT_TERM: fprintf(out, "term=%" PRIu64 " ", f->term); break;
    case RAFT_FACT_VOTE: fprintf(out, "vote=%s ", f->peer); break;
    case RAFT_FACT_ROLE: fprintf(out, "%c ", "FCL*"[f->role]); break;
    case RAFT_FACT_APPEND: fprintf(out, "%" PRIu64 "=%" PRIu64 ":%s ", f->index, f->term, f->entry.text); break;
    case RAFT_FACT_TRUNCATE: fprintf(out, "end=%" PRIu64 " ", f->index); break;
    case RAFT_FACT_COMMIT: fprintf(out, "commit=%" PRIu64 " ", f->index); break;
    case RAFT_FACT_SNAPSHOT: fprintf(out, "snapshot=%" PRIu64 ":%" PRIu64 " ", f->index, f->term); break;
    case RAFT_FACT_UNPRINTED: fprintf(out, "unprinted=%" PRIu64 "-%" PRIu64 " ", f->index, f->entry.index); break;
    case RAFT_FACT_CONFIGURATION: fprintf(out, "members=(%s) ", f->text); break;
    case RAFT_FACT_LOG_END: fprintf(out, "leads-with=%" PRIu64 " ", f->index); break;
    default: fail();
    }
}

/* A text may begin with the number of its process. */
static bool text_read(struct state_line *line, const char *text, struct flow_at *at)
{
    char *rest;
    at->process = (uint32_t)strtoul(text, &rest, 10) ?: 1;
    char *whole = xasprintf("%s%s", strstr(rest, STATE_MARKER) ? "" : STATE_MARKER " ", rest);
    const bool is_read = state_line_find(whole, strlen(whole)) && state_line_read(line, whole, strlen(whole));
    free(whole);
    return is_read;
}

static void lines_read(const char *const *text, raft_fact_fn fn, void *context)
{
    struct state_line line = {0};
    struct state_survey survey = {0};
    struct state_nodes nodes = {.survey = &survey};
    struct flow_at at = {0};
    for (size_t i = 0; text[i]; i++) {
        if (text_read(&line, text[i], &at))
            state_survey_see(&survey, at.process, &line);
    }
    for (size_t i = 0; text[i]; i++) {
        if (text_is(text[i], SEND)) {
            state_nodes_see_send(&nodes, at.process);
        } else if (text_read(&line, text[i], &at)) {
            state_survey_renumber(&survey, &line);
            state_nodes_see(&nodes, &at, &line);
        }
    }
    for (size_t i = 0; i < nodes.records; i++) {
        const struct derived_record *r = &nodes.record[i];
        assert_true(!r->length || facts_decode(r->data, r->length, *FACTS_VERSION - '0', fn, context));
    }
    state_nodes_fini(&nodes);
    state_survey_fini(&survey);
    state_line_fini(&line);
}

static void gives(const char *const *text, const char *facts)
{
    char *printed;
    size_t size;
    FILE *out = xopen_memstream(&printed, &size);
    lines_read(text, fact_print, out);
    fclose(out);
    if (size)
        printed[size - 1] = '\0';
    assert_string_equal(printed, facts);
    free(printed);
}

static void spellings(void **state)
{
    (void)state;
    const char *const *same = LINES(
        "id=2 term=3 vote=2 role=candidate commit=1 log=1:a 2:\"b c\"",
        "ID=2, Term=3, vote=Some(2), role=C, commit=1, log=1:a, 2:'b c'\r",
        ("INFO raft: \033[32mDRD state id='2' term=3 vote=Optional[2] role=<Role.CANDIDATE: 2> commit=1 log=1:a "
         "2:'b c'\033[0m"),
        "{\"msg\":\"DRD state id=2 term=3 vote=2 role=c commit=1 log=1:a 2:\\\"b c\\\"\",\"time\":7}",
        "{\"log\":[\"1:a\",[2,\"b c\"]],\"id\":2,\"term\":3,\"vote\":\"2\",\"role\":\"Candidate\",\"commit\":1}",
        "{\"id\":2,\"term\":3,\"vote\":2,\"role\":\"C\",\"commit\":1,\"log\":[{\"Term\":1,\"cmd\":\"a\"},\"2:b c\"]}");
    for (size_t i = 0; same[i]; i++)
        gives(LINES(same[i]), "[2] term=3 end=2 1=1:a 2=2:b c vote=2 C commit=1");
    gives(LINES("id=[::1]:80"), "[[::1]:80]");
    gives(LINES("id=a members=['b', 'a']"), "[a] members=(a b)");
    gives(LINES("id=a members=b,c", "2 id=b"), "[a] members=(a b c) [b]");
    gives(LINES("{\"id\":1,\"log\":[[1,{\"k\":1,\"v\":2}]]}", "{\"id\":1,\"log\":[[1,{\"v\":2,\"k\":1}]]}"),
          "[1] end=1 1=1:{\"k\":1,\"v\":2}");
}

static void bad_lines(void **state)
{
    (void)state;
    static const struct {
        const char *text, *problem;
        bool is_usable;
    } rows[] = {
        {"term=1", "no id", false},
        {"id=1 term=x", "term \"x\" is not a number", false},
        {"id=1 first=99999999999999999999", "at most 18 digits", false},
        {"id=1 log=1:set x 1:b", "entry \"x\" is not TERM:TEXT", false},
        {"id=1 log=[1:a]", "is not TERM:TEXT", false},
        {"id=1 log=1:\"say \"hi\"\"", "is not TERM:TEXT", false},
        {"DRD state id=1 log=1:\"a\" DRD state id=2", "is not TERM:TEXT", false},
        {"id=1 members=[1, 2", "no closing quote or bracket", false},
        {"{\"msg\":\"[n1] DRD state id=1 log=1:a 1:b", "no proper end", false},
        {"{\"msg\":\"DRD state id=1 log=1:\"a\" 1:\"b\"\"}", "no proper end", false},
        {"{\"id\":1,\"log\":[[1,\"<a.Put object at 0x7f00>\"]]}", "an object's address", true},
        {"id=1 log=1:a,2:b", "blanks between entries", false},
        {"id=1 log=1:a commit=1", "print log= last", false},
        {"id=1 log=1:\"a", "no closing quote", false},
        {"{'id': 1}", "JSON is invalid", false},
        {"{\"id\": 1, \"log\": [\"a\"]}", "its log is not a list", false},
        {"id=1 comit=1", "the key \"comit\"", true},
        {"id=1 role=2", "role \"2\"", true},
    };
    struct state_line line = {0};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(text_read(&line, rows[i].text, &(struct flow_at){0}), rows[i].is_usable);
        if (!strstr(line.problem, rows[i].problem))
            fail_msg("%s: %s", rows[i].text, line.problem);
    }
    state_line_fini(&line);
}

/* ---- loggers ---- */

static uint64_t digest_of(const char *text)
{
    struct state_line line = {0};
    if (!text_read(&line, text, &(struct flow_at){0}) || *line.problem)
        fail_msg("%s: %s", text, line.problem);
    const uint64_t digest = line.digest;
    state_line_fini(&line);
    return digest;
}

/* Puts the message into a string, with the escapes that JSON, Go and Python share. Frees the message. */
static char *logged(char *message, const char *before, char quote, const char *after)
{
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    fputs(before, out);
    for (const char *at = message; *at; at++) {
        if (*at == quote || *at == '\\')
            fprintf(out, "\\%c", *at);
        else if (strchr("<\t\033", *at))
            fprintf(out, "\\u%04x", *at);
        else
            fputc(*at, out);
    }
    fputs(after, out);
    fclose(out);
    free(message);
    return text;
}

static void enclosing_strings(void **state)
{
    (void)state;
    static const struct {
        const char *before, *after;
        char quote;
    } loggers[] = {
        {"{\"level\":30,\"msg\":\"", "\"}", '"'},
        {"n1 | {\"who\":\"it's \\\"me\\\"\",\"text\": \"12:00 [n1] ", "\\n\", \"again\": \"DRD state\"}", '"'},
        {"time=\"12:00\" msg=\"node's: ", "\" id=7 log=x", '"'},
        {"event='\\x1b[1m", "\\x1b[0m' level='info'", '\''},
    };
    const size_t count = sizeof loggers / sizeof *loggers;
    const char *const *lines =
        LINES("DRD state id=1 log=1:a", "DRD state id=1 log=", "DRD state id=1\tlog=1:\"it's <\\\"a\\\">\" 2:'b\\\\'",
              "DRD state {\"id\":1,\"log\":[[1,\"a\\n\\\"\\u00e9\"]]}");
    for (size_t i = 0; lines[i]; i++) {
        for (size_t pair = 0; pair < count * count; pair++) {
            const size_t inner = pair / count, outer = pair % count;
            char *text = logged(xstrdup(lines[i]), loggers[inner].before, loggers[inner].quote, loggers[inner].after);
            assert_int_equal(digest_of(text), digest_of(lines[i]));
            text = logged(text, loggers[outer].before, loggers[outer].quote, loggers[outer].after);
            assert_int_equal(digest_of(text), digest_of(lines[i]));
            free(text);
        }
    }
    assert_int_equal(digest_of("m=\"DRD state id=1 log=1:\\u00e9\\ud83d\\ude00\\U0001F600\""),
                     digest_of("id=1 log=1:\u00e9\U0001F600\U0001F600"));
    assert_int_equal(digest_of("{\"msg\": \"DRD state {\"id\": 1}\"}"), digest_of("id=1"));
    assert_int_equal(digest_of("{ text: `it's DRD state id=1 log=1:\"a\" 1:b` }"), digest_of("id=1 log=1:a 1:b"));
    assert_int_equal(digest_of("id=1 term=2 id=server"), digest_of("id=1 term=2"));
}

/* Whether the last of an output's lines is used. */
static bool has_fields(const char *const *text)
{
    struct state_line line = {0};
    struct state_tails tails = {0};
    for (size_t i = 0; text[i]; i++) {
        assert_true(text_read(&line, text[i], &(struct flow_at){0}));
        state_tails_see(&tails, 1, &line);
    }
    const bool are_fields = state_tails_are_fields(&tails, 1, &line);
    state_tails_fini(&tails);
    state_line_fini(&line);
    return are_fields;
}

static void added_fields(void **state)
{
    (void)state;
    assert_true(has_fields(LINES("id=1 log= node=1 at=\"a 12:00\"", "id=1 log=1:a node=1 id=2")));
    assert_true(has_fields(LINES("id=1 log=\t{\"n\": 1}", "id=1 log=1:a\t{\"n\": 1, \"at\": \"a 12:00\"}")));
    assert_true(has_fields(LINES("id=1 log=    node.py:12", "id=1 log=1:a node.py:31")));
    assert_true(has_fields(LINES("id=1 log=1:\"a\" node=1")));
    assert_true(has_fields(LINES("id=1 log= 12:30:05", "id=1 log=1:a 12:30:06")));
    /* These are a command without quotes, a log in another syntax, and the output of another thread. */
    assert_false(has_fields(LINES("id=1 log=1:set x=1")));
    assert_false(has_fields(LINES("id=1 log= node=1", "id=1 log=1:set x=1 node=1")));
    assert_false(has_fields(LINES("id=1 log= []", "id=1 log= [Entry(term=1)]")));
    assert_false(has_fields(LINES("id=1 log=1:\"a\" 1:\"b\"", "id=1 log=1:\"a\" sent=3")));
}

/* Whether the last of an output's lines is refused for its end. */
static bool has_affix(const char *const *text)
{
    struct state_line line = {0};
    struct state_tails tails = {0};
    for (size_t i = 0; text[i]; i++) {
        if (text_read(&line, text[i], &(struct flow_at){0}) || line.has_affix)
            state_tails_see(&tails, 1, &line);
    }
    const bool is_spoiled = state_tails_spoil_end(&tails, 1, &line);
    state_tails_fini(&tails);
    state_line_fini(&line);
    return is_spoiled;
}

static void added_affixes(void **state)
{
    (void)state;
    assert_true(has_affix(LINES("id=1 log=]", "id=1 log=1:a]")));
    assert_true(has_affix(LINES("id=1 log=,n1", "id=1 log=1:a,n1")));
    assert_true(has_affix(LINES("id=1 log=1:a 1:b.", "id=1 first=2 log=1:b 1:c.")));
    assert_false(has_affix(LINES("id=1 log=1:a.", "id=1 log=1:a. 1:b.")));
    assert_false(has_affix(LINES("id=1 log=1:a.", "id=1 log=2:a 2:b")));
    assert_false(has_affix(LINES("id=1 log=1:ab", "id=1 log=1:a 1:b"))); /* A bug has changed the entry. */
}

static void wrapped_lines(void **state)
{
    (void)state;
    static const struct {
        const char *text, *next;
        bool is_wrapped;
    } rows[] = {
        {"id=1 log=1:a", "     1:b 1:c  ", true},      {"id=1 log=1:a", "\033[2m1:\"set", true},
        {"id=1 term=1", "  commit=1 log=", true},      {"id=1 term=1  node.py:3", "  commit=1", true},
        {"id=1 log=1:a", "12:00:01 INFO sent", false}, {"id=1 log=1:a", "1: sent", false},
        {"id=1 term=1", "term=1 begins", false},       {"id=1 log=1:a", "    node: 1", false},
    };
    struct state_line line = {0};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        text_read(&line, rows[i].text, &(struct flow_at){0});
        if (state_line_is_wrapped(&line, rows[i].next, strlen(rows[i].next)) != rows[i].is_wrapped)
            fail_msg("%s / %s", rows[i].text, rows[i].next);
    }
    state_line_fini(&line);
}

/* Each pair of characters is an output and a state; "!" is a bad line. `counted` has the states that are no copies. */
static void counts(const char *pairs, const char *counted)
{
    struct state_copies copies = {0};
    char found[TEXT_MAX] = "";
    for (size_t i = 0; i < strlen(pairs); i += 3) {
        const char content = pairs[i + 1];
        const struct state_line line = {.digest = (uint64_t)content};
        if (!state_copies_see(&copies, 1, (uint64_t)pairs[i], content == '!' ? NULL : &line))
            found[strlen(found)] = content;
    }
    assert_string_equal(found, counted);
    state_copies_fini(&copies);
}

static void two_outputs(void **state)
{
    (void)state;
    counts("1a 1b 1c 2a 2b 2c", "abc");
    counts("1a 2a 2b 1b 1c 2c", "abc");
    counts("1a 1b 1c 2a 2B 2! 2d", "abcd"); /* The second output changes some commands. */
    counts("1a 2a 1! 2b 1c 2c", "a!bc");
    counts("1a 1b 2b 2c 2d", "abcd"); /* The logger begins a new file. */
    counts("1a 1b 1a 1a", "abaa");
}

/* ---- commands ---- */

static uint64_t command_digest(const char *text)
{
    struct raft_entry entry = {0};
    state_command_describe(&entry, text, strlen(text));
    return entry.digest;
}

static void commands(void **state)
{
    (void)state;
    static const struct {
        const char *one, *other;
        bool is_equal;
    } rows[] = {
        {"{'a', 'b', 'c'}", "{'c', 'a', 'b'}", true},
        {"{\"keys\":\"{(1, 2), (3, 4)}\"}", "{\"keys\":\"{(3, 4), (1, 2)}\"}", true},
        {"Put { m: {1: [2, 3], 4: []} }", "Put { m: {4: [], 1: [2, 3]} }", true},
        {"{(1, 2), (3, 4)}", "{(1, 4), (3, 2)}", false},
        {"{a: [1, 2, 3, 4], b: 1}", "{a: [1, 3, 2, 4], b: 1}", false},
        {"{a: 1, b: 2}", "{a: 2, b: 1}", false},
        {"{a, a, b}", "{c, c, b}", false},
        {"{a, b", "{a, b}", false},
        {"jump at 0x10", "jump at 0x20", false},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        if ((command_digest(rows[i].one) == command_digest(rows[i].other)) != rows[i].is_equal)
            fail_msg("%s / %s", rows[i].one, rows[i].other);
    }
    assert_int_equal(command_digest("[\"put\",\"<__main__.Key object at 0x7f0a10>\"]"), 0);
}

static void unusual_json(void **state)
{
    (void)state;
    const char *const *values =
        LINES("9223372036854775807", "9223372036854775808", "9223372036854775809", "-9223372036854775809", "1e999",
              "Infinity", "-Infinity", "NaN", "1.5", "\"\\ud800\"", "\"\\udc00\\ud800\"", "\"\\ud83d\\ude00\"",
              "\"\xff\"", "\"\xfe\"", "{\"\\u0000\":1}", "\"\\u0000\"", "\"1e999 \\\\ud800\"");
    struct map seen = {0};
    for (size_t i = 0; values[i]; i++) {
        char *alone = xasprintf("{\"id\":1,\"log\":[[1,%s]]}", values[i]);
        assert_null(map_get(&seen, digest_of(alone)));
        map_put(&seen, digest_of(alone), &seen);
        /* Its text stays the same if a later entry makes jansson refuse the line. */
        char *longer = xasprintf("{\"id\":1,\"log\":[[1,%s],[1,NaN]]}", values[i]);
        struct state_line one = {0}, other = {0};
        assert_true(text_read(&one, alone, &(struct flow_at){0}) && text_read(&other, longer, &(struct flow_at){0}));
        assert_string_equal((char *)one.texts.data, (char *)other.texts.data);
        state_line_fini(&one);
        state_line_fini(&other);
        free(alone);
        free(longer);
    }
    map_fini(&seen);
    gives(LINES("{\"id\":18446744073709551615}"), "[18446744073709551615]");
}

/* ---- facts ---- */

static void votes(void **state)
{
    (void)state;
    gives(LINES("id=1 term=1 vote=0", "id=1 vote=None", "id=1 vote=-1", "id=1 vote=null"), "[1] term=1");
    gives(LINES("id=1 term=1 vote=0", "2 id=0"), "[1] term=1 vote=0 [0]");
    /* The field holds the leader. */
    gives(LINES("id=1 term=1 vote=1", "2 id=2 term=1 role=L", "id=1 vote=2"), "[1] term=1 vote=1 [2] term=1 L");
    gives(LINES("id=1 term=1 vote=1", "id=1 vote=2", "2 id=2 term=1 role=L"), "[1] term=1 vote=1 vote=2 [2] term=1 L");
}

static void half_done_steps(void **state)
{
    (void)state;
    gives(LINES("id=1 term=1 vote=1 role=L", "id=1 term=2 vote=1 role=L", "id=1 term=2 vote=0 role=F"),
          "[1] term=1 vote=1 L term=2 F");
    gives(LINES("2 id=2", "id=1 term=1 vote=1 role=C", SEND, "id=1 term=2 vote=1 role=C", "id=1 vote=2 role=F"),
          "[2] [1] term=1 vote=1 C term=2 C vote=2 F");
    gives(LINES("2 id=2", "id=1 term=1 vote=1 role=C", "id=1 term=2 vote=1 role=C", SEND, "id=1 vote=2 role=F"),
          "[2] [1] term=1 vote=1 C term=2 vote=1 C vote=2 F");
}

static void restarts(void **state)
{
    (void)state;
    gives(LINES("id=1 term=1", SEND, "id=1 term=2", "2 id=1 term=1"), "[1] term=1 [1] term=1");
    gives(LINES("id=1 term=1", "id=1 term=2", SEND, "2 id=1 term=1"), "[1] term=1 term=2 [1] term=1");
    gives(LINES("id=2", "id=1 commit=2", "id=1 commit=0"), "[2] [1] commit=2 restart");
    gives(LINES("id=1 commit=2", "id=1 commit=0"), "[1] commit=2 commit=0");
}

static void indexes(void **state)
{
    (void)state;
    gives(LINES("id=1 commit=1 first=0 log=0: 1:a"), "[1] end=1 1=1:a commit=1");
    gives(LINES("id=1 commit=1 log=0:None 1:a"), "[1] end=1 1=1:a commit=1");
    gives(LINES("id=1 commit=-1 first=0 log=", "id=1 commit=0 first=0 log=1:a"), "[1] end=0 1=1:a commit=1");
    gives(LINES("id=1 commit=-1 log=", "id=1 commit=0 log=1:a"), "[1] end=0 1=1:a commit=1");
    gives(LINES("id=1 commit=-1 log=", "id=1 role=L commit=1 log=1:a"), "[1] end=0 1=1:a commit=1");
    gives(LINES("id=1 log=1:a 1:b", "id=1 commit=2 snapshot=2:1 log=2:c"),
          "[1] end=2 1=1:a 2=1:b commit=2 snapshot=2:1 3=2:c");
    gives(LINES("id=1 term=0 role=L commit=1 log=0:a"), "[1] term=1 end=1 L 1=1:a commit=1 leads-with=1");
    gives(LINES("id=1 log=1:a", "id=1 snapshot=5 log="), "[1] end=1 1=1:a unprinted=1-5");
}

static void ends_of_logs(void **state)
{
    (void)state;
    gives(LINES("id=1 log=1:a 1:b", "id=1 first=2 log=1:b 2:c"), "[1] end=2 1=1:a 2=1:b 3=2:c");
    gives(LINES("id=1 log=1:a", "id=1 first=4 log=1:d"), "[1] end=1 1=1:a unprinted=2-3 4=1:d");
    /* A leader of term 2 may have replaced "b". */
    gives(LINES("id=1 commit=1 log=1:a 1:b", "id=1 first=3 log=2:d"),
          "[1] end=2 1=1:a 2=1:b commit=1 unprinted=2-2 3=2:d");
    gives(LINES("id=1 log=1:a 1:b", "id=1", "id=1 log=1:a"), "[1] end=2 1=1:a 2=1:b end=1");
}

static void model_step(void *model, const struct raft_fact *stored)
{
    struct raft_fact fact = *stored;
    fact.process = 1 + (unsigned char)*fact.self % 3;
    fact.is_sampled = true;
    assert_true(*fact.self);
    assert_true(fact.kind != RAFT_FACT_APPEND || (fact.index && fact.term));
    raft_model_step(model, &fact);
}

static char *random_line(unsigned *seed)
{
    static const char *const numbers[] = {"-1", "0", "1", "2", "3", "4", "70000", "999999999999999999"};
    static const char *const forms[] = {
        "# id=# term=# vote=# role=L commit=# first=# log=#:a #:'b'",
        "# id=# term=# vote=Some(#) role=F commit=# snapshot=#:# members=[#, #] log=#:#",
        "# m=\"\\u#DRD state id=# log=#:\\\"{#, (#)}\\\" \\ud83d\\x#\" n=#",
        "# id=# role=C snapshot=# first=# log=",
        "# {\"id\":#,\"term\":#,\"members\":[#],\"log\":[[#,#],{\"term\":#},\"#:c\"]}",
    };
    static const char noise[] = "\"'\\ =:,()[]{}\033\xff";
    char *text;
    size_t size;
    FILE *out = xopen_memstream(&text, &size);
    for (const char *at = forms[rand_r(seed) % 5]; *at && rand_r(seed) % 300; at++) {
        if (rand_r(seed) % 80 == 0)
            fputc(noise[rand_r(seed) % (sizeof noise - 1)], out);
        else if (*at == '#')
            fputs(numbers[rand_r(seed) % 8], out);
        else
            fputc(*at, out);
    }
    fclose(out);
    return text;
}

static void random_lines(void **state)
{
    (void)state;
    enum { ROUNDS = 300, COUNT = 40 };
    for (unsigned round = 0; round < ROUNDS; round++) {
        unsigned seed = round;
        char **text = xcalloc(COUNT + 1, sizeof *text);
        for (size_t i = 0; i < COUNT; i++)
            text[i] = random_line(&seed);
        struct raft_model *model = raft_model_create();
        lines_read((const char *const *)text, model_step, model);
        raft_model_finish(model);
        raft_model_destroy(model);
        words_free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spellings),       cmocka_unit_test(bad_lines),     cmocka_unit_test(votes),
        cmocka_unit_test(half_done_steps), cmocka_unit_test(restarts),      cmocka_unit_test(indexes),
        cmocka_unit_test(ends_of_logs),    cmocka_unit_test(random_lines),  cmocka_unit_test(enclosing_strings),
        cmocka_unit_test(added_fields),    cmocka_unit_test(wrapped_lines), cmocka_unit_test(two_outputs),
        cmocka_unit_test(added_affixes),   cmocka_unit_test(commands),      cmocka_unit_test(unusual_json),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
