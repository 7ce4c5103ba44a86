/* The scenes of the runs in traces/. A scene that has dropped rows must say the same as a whole scene. */
#include "lib/check.h"
#include "lib/judged.h"
#include "page/scene.h"
#include "why/answer.h"

#define TRACES 25

struct stage {
    struct judged run;
    struct run_view view;
    struct pins pins;
    struct scene scene;
};

static void stage_open(struct stage *s, int trace)
{
    static const struct diagnostic screen;
    static const struct why_answer why;
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/traces/T%02d.drd", DRD_SOURCE_DIR, trace);
    judged_open(&s->run, path, STORE_READ);
    s->view = (struct run_view){.run = s->run.run};
    s->view.store = s->view.run->store;
    s->view.process = s->view.run->process;
    s->view.count = s->view.run->processes;
    pins_init(&s->pins, &s->run.conclusion.verdict, s->view.store, &screen, &why);
    assert_true(scene_init(&s->scene, &s->view, &s->pins, NULL, SCENE_DRAWN, &(struct drd_error){0}));
}

static void stage_close(struct stage *s)
{
    scene_fini(&s->scene);
    pins_fini(&s->pins);
    judged_close(&s->run);
}

/* The serial from which the lane has had its state at this serial. */
static uint64_t state_since(const struct scene *s, int lane, uint64_t serial)
{
    uint64_t since = 0;
    for (size_t i = 0; i < s->states && s->state[i].serial <= serial; i++) {
        if (s->state[i].lane == lane)
            since = s->state[i].serial;
    }
    return since;
}

static void check_part(const struct scene *part, const struct scene *whole)
{
    size_t pins = 0;
    for (const struct scene_row *row = part->row; row < part->row + part->rows; row++) {
        assert_string_equal(row->text, whole->row[row->serial - 1].text);
        for (int lane = 0; lane < (int)part->lanes; lane++) {
            assert_int_equal(state_since(part, lane, row->serial), state_since(whole, lane, row->serial));
            assert_int_equal(state_since(part, lane, row->serial - 1), state_since(whole, lane, row->serial - 1));
        }
        for (size_t i = 0; i < part->pins->count; i++)
            pins += part->pins->item[i].serial == row->serial;
    }
    assert_true(pins > 0);
    assert_int_equal(pins, part->pins->count);
}

static void dropping_rows_keeps_pins_and_states(void **state)
{
    (void)state;
    for (int trace = 1; trace <= TRACES; trace++) {
        struct stage whole, part;
        stage_open(&whole, trace);
        stage_open(&part, trace);
        for (size_t limit = whole.scene.rows; limit; limit = limit * 2 / 3) {
            scene_select(&part.scene, limit);
            assert_true(part.scene.rows == limit || part.scene.rows <= part.pins.count);
            check_part(&part.scene, &whole.scene);
        }
        stage_close(&whole);
        stage_close(&part);
    }
}

/* Also checks that each arrow leads down, to a row of its peer that points back. */
static size_t lost_count(int trace)
{
    struct stage s;
    size_t lost = 0;
    stage_open(&s, trace);
    for (const struct scene_row *row = s.scene.row; row < s.scene.row + s.scene.rows; row++) {
        for (size_t i = 0; i < row->messages; i++) {
            const struct scene_message *m = &row->message[i];
            lost += m->order && !m->other;
            if (!m->is_sent || !m->other)
                continue;
            const struct scene_row *receiver = &s.scene.row[m->other - 1];
            assert_true(receiver > row);
            assert_int_equal(receiver->message->peer, row->lane);
            assert_int_equal(receiver->message->other, row->serial);
        }
    }
    stage_close(&s);
    return lost;
}

static void arrows_join_their_rows(void **state)
{
    (void)state;
    assert_int_equal(lost_count(7), 0);
    assert_true(lost_count(6) >= 3); /* A leader goes on sending to a partitioned node. */
}

static void the_logs_differ_where_the_verdict_says(void **state)
{
    struct stage s;
    struct scene_cell now[SCENE_LANES] = {0};
    (void)state;
    stage_open(&s, 7);
    const struct scene_log *log = &s.scene.log;
    for (const struct scene_change *c = log->change; c < log->change + log->changes; c++) {
        if (c->index == log->divergent && c->order <= s.run.conclusion.verdict.finding->order)
            now[c->lane] = c->cell;
    }
    assert_int_equal(log->divergent, 2);
    assert_string_equal(log->entry[now[0].entry].text, "x=A");
    assert_string_equal(log->entry[now[1].entry].text, "x=B");
    assert_true(now[0].is_applied && now[1].is_applied);
    stage_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dropping_rows_keeps_pins_and_states),
        cmocka_unit_test(arrows_join_their_rows),
        cmocka_unit_test(the_logs_differ_where_the_verdict_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
