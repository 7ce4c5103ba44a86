#include "launch/server_command.h"

#include <inttypes.h>
#include <stdio.h>

#include "program/go.h"
#include "record/launch.h"
#include "util/alloc.h"
#include "util/installed.h"
#include "util/text.h"
#include "workload/workload.h"

/* A stripped program still has the names of its functions, whatever its file is called. Their import paths differ
 * between releases and forks, so only the ends count. Programs that embed the server lack its main function. */
static const struct server {
    const char *name;
    const char *function[2];
} servers[] = {
    {"etcd", {"/etcdmain.startEtcdOrProxyV2", "/etcdmain.Main"}},
    {"nats-server", {"/server.ConfigureOptions"}},
};

static const struct server *server_of_function(const char *name)
{
    for (const struct server *s = servers; s < servers + sizeof servers / sizeof *servers; s++)
        for (size_t i = 0; i < sizeof s->function / sizeof *s->function && s->function[i]; i++)
            if (text_ends(name, s->function[i]))
                return s;
    return NULL;
}

static const struct server *server_recognize(const char *path)
{
    struct go_program *go = go_open(path, 0);
    const struct server *found = NULL;
    struct pclntab_function f;
    for (uint64_t i = 0; go && !found && pclntab_function_at(&go->table, i, &f); i++)
        found = server_of_function(pclntab_name(&go->table, &f));
    go_close(go);
    return found;
}

static bool request_check(const struct server_request *r, struct drd_error *e)
{
    if (r->nodes < 0 || r->nodes > WORKLOAD_NODES)
        return error_set(e, DRD_EXIT_USAGE, "--nodes expects a number from 1 to %d", WORKLOAD_NODES);
    if (r->profile && text_is(r->profile, "damage") && r->nodes && r->nodes < 3)
        return error_set(e, DRD_EXIT_USAGE, "--profile damage damages only a minority, so it needs --nodes 3 or more");
    if (*r->flags && **r->flags != '-')
        return error_set(e, DRD_EXIT_USAGE, "%.64s: --server takes no command; give only the server's flags after --",
                         *r->flags);
    return true;
}

bool server_part_find(const char *name, char path[PATH_MAX], struct drd_error *e)
{
    return installed_find(name, path) ||
           error_set(e, DRD_EXIT_CANNOT, "cannot find %s in DRD's installation; install DRD again", name);
}

bool server_command_make(struct server_command *c, const struct server_request *r, struct drd_error *e)
{
    char program[PATH_MAX], workload[PATH_MAX], model[64];
    if (!request_check(r, e))
        return false;
    if (!launch_find_program(r->program, program, e))
        return error_wrap(e, "--server");
    const struct server *s = server_recognize(program);
    if (!s)
        return error_set(e, DRD_EXIT_USAGE,
                         "--server %.200s: not the program of etcd or nats-server; other servers need a Procfile "
                         "(docs/service.md)",
                         r->program);

    const char *profile = r->profile ? r->profile : "process";
    snprintf(model, sizeof model, "%s-%s.model", s->name, profile);
    if (!server_part_find("drd_workload", workload, e) || !server_part_find(model, c->model, e))
        return false;

    const char *const start[] = {workload, s->name, "--keepalive", "--server", program, "--profile", profile};
    for (size_t i = 0; i < sizeof start / sizeof *start; i++)
        words_add(&c->words, start[i]);
    if (r->nodes)
        words_take(&c->words, xasprintf("--nodes=%" PRId64, r->nodes));
    if (*r->flags)
        words_add(&c->words, "--");
    words_add_all(&c->words, r->flags);
    return true;
}
