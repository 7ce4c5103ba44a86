/* The confinement of drd_machine, its decoder, and the cache of graphs. tests/cli/why/graph.sh tests the graphs. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "code/internal.h"
#include "graph/decoder.h"
#include "graph/image.h"
#include "lib/check.h"
#include "machine/confine.h"
#include "store/mask.h"
#include "util/temporary.h"
#include "values/resolve.h"

static void x86_need(void)
{
#ifndef __x86_64__
    skip();
#endif
}

static void the_confinement_allows_only_memory(void **state)
{
    (void)state;
    x86_need();
    const pid_t child = fork();
    if (!child) {
        const long file = memfd_create("test", 0), self = getpid();
        const long calls[][7] = {
            {SYS_openat, AT_FDCWD, (long)"."},
            {SYS_socket, AF_UNIX, SOCK_STREAM},
            {SYS_kill, self, 0},
            {SYS_process_vm_readv, self},
            {SYS_execve, (long)""},
            {SYS_read, file},
            {SYS_write, file},
            {SYS_mmap, 0, 1, PROT_READ, MAP_SHARED, file},
        };
        bool ok = confine() && syscall(SYS_brk, 0) > 0;
        for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
            const long *c = calls[i];
            ok &= syscall(c[0], c[1], c[2], c[3], c[4], c[5], c[6]) == -1 && errno == EPERM;
        }
        syscall(SYS_exit_group, !ok);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void the_decoder_describes_any_bytes(void **state)
{
    (void)state;
    x86_need();
    setenv("DRD_SHIM", DRD_BUILD_DIR "/libdrd_shim.so", 1);
    struct decoder *d = decoder_open(NULL);
    assert_non_null(d);
    size_t count;
    /* xor %ecx, %ecx; incl 16(%rip); jb to the start; no instruction */
    struct insn *insn = decoder_read(d, 0x1000, "\x31\xc9\xff\x05\x10\0\0\0\x72\xf6\x06", 11, &count);
    assert_int_equal(count, 4);
    assert_true(insn[0].kind == INSN_MOVE && insn[0].operand[0].reg == 2 && insn[0].operand[1].place == INSN_IMMEDIATE);
    assert_true(insn[1].kind == INSN_ADD && insn[1].immediate == 1 && insn[1].displacement == 0x1018);
    assert_true(insn[2].kind == INSN_BRANCH && insn[2].condition == 2 && insn[2].target == 0x1000);
    assert_int_equal(insn[3].kind, INSN_TRAP);
    free(insn);

    static uint8_t noise[200000];
    for (size_t i = 0; i < sizeof noise; i++)
        noise[i] = map_key(&i, sizeof i);
    insn = decoder_read(d, 0, noise, sizeof noise, &count);
    assert_non_null(insn);
    assert_int_equal(insn[count - 1].pc + insn[count - 1].length, sizeof noise);
    free(insn);
    decoder_close(d);
}

static bool is_cached(const struct graph_request *r)
{
    struct graph *g = graph_cache_get(r);
    const bool is_same = g && g->op[1].value == 7;
    graph_free(g);
    return is_same;
}

static void the_cache_is_exact_bounded_and_without_secrets(void **state)
{
    (void)state;
    char directory[PATH_MAX];
    assert_true(temporary_tree_create("graphs", directory, NULL) && !chdir(directory));
    struct store_process process = {.number = 1, .exe = directory + strlen(directory)};
    const struct run run = {store_create("run.drd", NULL), &process, 1};
    struct graph_request r = {&run, 1, &(struct code){.program = &(struct program){}}, .cache = directory};
    struct graph *g =
        graph_image_build(&(struct graph){.process = 1, .insn = (const void *)(uint64_t[8]){0}, .insns = 1},
                          &(struct op_ring){&(struct op){.value = 7}, 1, 1, 2});
    assert_false(close(creat("graph-old", 0600)) || truncate("graph-old", 1l << 30));
    graph_cache_put(&r, g);
    assert_true(is_cached(&r));
    assert_int_equal(access("graph-old", F_OK), -1);
    r.until++;
    assert_false(is_cached(&r));

    char secret[] = "API_TOKEN=not-a-real-one-0123456789";
    assert_true(mask_begin(r.run->store, &(struct mask_sources){.environment = (char *[]){secret, NULL}}, NULL));
    graph_cache_put(&r, g);
    glob_t all;
    assert_false(glob("graph-*", 0, NULL, &all));
    assert_int_equal(all.gl_pathc, 1);

    globfree(&all);
    graph_free(g);
    store_close(r.run->store);
    temporary_tree_remove(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_confinement_allows_only_memory),
        cmocka_unit_test(the_decoder_describes_any_bytes),
        cmocka_unit_test(the_cache_is_exact_bounded_and_without_secrets),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
