/* Which functions report a failure for their caller. The words of consensus libraries must not count. */
#include "program/helper.h"

#include "lib/check.h"

struct row {
    const char *path, *function;
    enum helper_kind kind;
};

static void rows_check(const struct row *row)
{
    for (; row->path; row++) {
        const enum helper_kind kind = helper_kind(row->path, row->function);
        if (kind != row->kind)
            fail_msg("%s in %s: kind %d, expected %d", row->function, row->path, kind, row->kind);
    }
}

static void each_language_spells_a_helper(void **state)
{
    (void)state;
    rows_check((const struct row[]){
        {"raft/logger.go", "example.org/raft.(*DefaultLogger).Panicf", HELPER_FATAL},
        {"out/out.go", "example.org/out.(*Writer).Criticalf", HELPER_FATAL},
        {"lock.cc", "enter_critical_section", HELPER_NONE},
        {"logging/sink.go", "example.org/kv/logging.(*sink).write", HELPER_LOGGER},
        {"util.go", "example.org/kv.must[...]", HELPER_ASSERTION},
        {"util_test.go", "example.org/kv.waitFor.func1", HELPER_RETRY},
        {"store_test.go", "example.org/kv.(*MockStore).Get", HELPER_MOCK},
        {"util.cc", "void kv::require_ok(const std::string&, int)", HELPER_ASSERTION},
        {"debug.c", "_serverAssert", HELPER_ASSERTION},
        {"sink.cc", "kv::FileLogger::flush", HELPER_LOGGER},
        {"lib.rs", "<kv::MockDisk as kv::Disk>::sync", HELPER_MOCK},
        {"lib.rs", "kv::retry<kv::Put>::{closure#0}", HELPER_RETRY},
        {"Preconditions.java", "app//org.kv.Preconditions.notNull", HELPER_ASSERTION},
        {"util.py", "assert_leader", HELPER_ASSERTION},
        {0},
    });
}

static void a_project_has_similar_names(void **state)
{
    (void)state;
    rows_check((const struct row[]){
        {"raft/log.go", "example.org/raft.(*raftLog).commitTo", HELPER_NONE},
        {"raft.go", "example.org/raft.(*Raft).checkLeaderLease", HELPER_NONE},
        {"raft.go", "example.org/raft.(*Raft).verifyLeader", HELPER_NONE},
        {"join.go", "example.org/kv.(*agent).retryJoin", HELPER_NONE},
        {"/home/logger/mock/node.go", "example.org/logger/kv.step", HELPER_NONE},
        {"logger_test.go", "example.org/kv.TestFatalLogger.func2", HELPER_NONE},
        {"LoggerTest.java", "org.kv.LoggerTest.rotates", HELPER_NONE},
        {"node.cc", "void kv::step(kv::Logger&)", HELPER_NONE},
        {"lib.rs", "kv::Node<kv::MockDisk>::step", HELPER_NONE},
        {"log.c", "log_append", HELPER_NONE},
        {"", "", HELPER_NONE},
        {0},
    });
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_language_spells_a_helper),
        cmocka_unit_test(a_project_has_similar_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
