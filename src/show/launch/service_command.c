#include "launch/service_command.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "explore/search.h"
#include "jvm/option.h"
#include "launch/plan_file.h"
#include "launch/server_command.h"
#include "launch/service_file.h"
#include "launch/service_hosts.h"
#include "record/procfile_address.h"
#include "runner/jvm_flags.h"
#include "runner/typed.h"
#include "simulate/environment.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/units.h"

static struct service_command chosen;

const struct args_option service_options[] = {
    {ARGS_STRING, 0, "put", "REQUEST", "for a service, write like this: 'PUT /keys/KEY VALUE'", &chosen.put},
    {ARGS_STRING, 0, "get", "REQUEST", "and read like this: 'GET /keys/KEY'", &chosen.get},
    {ARGS_STRING, 0, "client", "COMMAND", "give the requests to this program, one per line", &chosen.client},
    {ARGS_LIST, 0, "address", "NODE=PORT", "send this node's requests to [HOST:]PORT, or none", &chosen.addresses},
    {ARGS_FLAG, 0, "linearizable", NULL, "with --get, count a stale read as a failure", &chosen.is_linearizable},
    {0},
};

static bool client_check(const struct service_command *s, struct drd_error *e)
{
    if (!*text_unindented(s->client))
        return error_set(e, DRD_EXIT_USAGE, "--client is empty; expected a command such as 'java Client HOST:PORT'");
    if (strchr(s->put, '\n') || strchr(s->get, '\n'))
        return error_set(e, DRD_EXIT_USAGE, "with --client, each request must be one line");
    return true;
}

static bool requests_check(const struct service_command *s, struct drd_error *e)
{
    if (!s->put != !s->get || ((s->is_linearizable || s->client || s->addresses.count) && !s->put))
        return error_set(e, DRD_EXIT_USAGE, "give both --put and --get, so that writes can be read back");
    if (!s->put)
        return true;
    if (!s->procfile)
        return error_set(e, DRD_EXIT_USAGE,
                         "--put and --get need a Procfile or a start script in place of the command");
    if (!strstr(s->put, "VALUE"))
        return error_set(e, DRD_EXIT_USAGE,
                         "--put lacks the word VALUE; expected a request such as 'PUT /keys/KEY VALUE'");
    if (!*text_unindented(s->get))
        return error_set(e, DRD_EXIT_USAGE, "--get is empty; expected a request such as 'GET /keys/KEY'");
    if (s->client)
        return client_check(s, e);
    if (text_starts(s->put + strspn(s->put, "ACEGHOPSTU"), " https://"))
        return error_set(e, DRD_EXIT_USAGE, "--put: DRD's client has no TLS; use a command, such as curl with PORT");
    return true;
}

/* The script may follow its interpreter. A recorded test may have an option --put of its own. */
static bool names_script(const struct cmd_context *c, bool has_request)
{
    if (!chosen.put && (!has_request || text_is(c->command->name, "record")))
        return false;
    for (int i = 0; i < c->argc && (c->dashed || !text_starts(c->argv[i], "--")); i++) {
        if (service_file_kind(c->argv[i], true) == SERVICE_FILE_SCRIPT)
            return true;
    }
    return chosen.put && c->argc > 1; /* such as `sh -c`, or `make run` */
}

/* Without "--", the options that follow the script are DRD's, as after a Procfile. */
static bool script_parse(struct cmd_context *c, const struct args_option *const *tables)
{
    if (text_is(c->command->name, "record"))
        return error_set(&c->error, DRD_EXIT_USAGE,
                         "a start script with requests needs the simulator; use drd simulate, or a Procfile");
    if (!service_script_check(c->argv, &c->error))
        return false;
    struct words command = {0};
    for (char **word = c->argv; *word && (c->dashed || **word != '-'); word++)
        words_add(&command, *word);
    chosen.procfile = words_shell(command.word);
    chosen.is_script = true;
    c->argv += command.count - 1;
    c->argc -= (int)command.count - 1;
    words_fini(&command);
    if (!args_parse(tables, true, &c->argc, &c->argv, &c->error))
        return error_wrap(&c->error, "after the start script (its own options need `-- SCRIPT ARGS` at the end)");
    return true;
}

bool service_command_parse(struct cmd_context *c, const struct args_option *const *tables)
{
    const bool has_request = chosen.put || (!c->dashed && words_value(c->argv, "--put"));
    const enum service_file kind = c->argc ? service_file_kind(*c->argv, has_request) : SERVICE_FILE_OTHER;
    if (kind == SERVICE_FILE_COMPOSE)
        return error_set(&c->error, DRD_EXIT_USAGE,
                         "%.200s: DRD reads no compose file; write each service as a line of a Procfile, as in "
                         "docs/service.md#from-a-compose-file",
                         *c->argv);
    if (!c->argc && (chosen.put || chosen.get)) {
        chosen.procfile = SERVICE_FILE_DEFAULT;
    } else if (kind == SERVICE_FILE_PROCFILE) {
        chosen.procfile = *c->argv;
        if (!args_parse(tables, true, &c->argc, &c->argv, &c->error))
            return false;
    } else if (names_script(c, has_request) && !script_parse(c, tables)) {
        return false;
    }
    if (chosen.procfile && c->argc)
        return error_set(&c->error, DRD_EXIT_USAGE, "%.64s: unexpected after a %s; put each request in quotes%s",
                         *c->argv, chosen.is_script ? "start script" : "Procfile",
                         text_is(c->command->name, "record") ? ", or use --procfile FILE -- CMD" : "");
    return requests_check(&chosen, &c->error);
}

const struct service_command *service_command(void)
{
    return chosen.procfile ? &chosen : NULL;
}

/* Each restart would compile again, under faults. */
static bool lines_check(const struct node_list *lines, struct drd_error *e)
{
    for (const struct recorder_node *line = lines->item; line < lines->item + lines->count; line++) {
        for (const char *at = line->command; *at; at++) {
            if ((at == line->command || at[-1] == ' ') && command_builds(at, false))
                return error_set(e, DRD_EXIT_USAGE, "%s runs a build tool; build first, and name the program there",
                                 line->name);
        }
    }
    return true;
}

/* The user's own options come last, and so they win. They may need two compilers. No thread is delayed, so the agent
 * for lines is left out. */
static void jvm_flags_export(void)
{
    struct words flags = {0};
    jvm_own_flags(&flags);
    for (size_t i = flags.count; i-- > 0;) {
        if (text_starts(flags.word[i], "-javaagent:") || text_starts(flags.word[i], "-XX:CICompilerCount"))
            words_remove(&flags, i);
    }
    /* Servers size their pools by the processors, and a task that waits for another would block a pool of one thread.
     * The second flag keeps the cheap collector. */
    words_add(&flags, "-XX:ActiveProcessorCount=4");
    words_add(&flags, "-XX:+NeverActAsServerClassMachine");
    const char *theirs = getenv(JVM_VARIABLE);
    char *own = words_shell(flags.word);
    char *all = xasprintf("%s %s", own, theirs ? theirs : "");
    setenv(JVM_VARIABLE, all, 1);
    free(all);
    free(own);
    words_fini(&flags);
}

/* Each host gets its own $HOSTNAME, unless the user has chosen one. */
static void host_name_forget(void)
{
    char own[HOST_NAME_MAX + 1] = "";
    const char *given = getenv("HOSTNAME");
    if (given && !gethostname(own, sizeof own) && text_is(given, own))
        unsetenv("HOSTNAME");
}

static void runtimes_export(bool is_simulated)
{
    if (is_simulated) {
        setenv("PYTHONDONTWRITEBYTECODE", "1", 0); /* One node's power failure would tear the files of all. */
        jvm_flags_export();
    }
    setenv("PYTHONUNBUFFERED", "1", 0); /* A killed node would never print its last lines. */
}

/* The workload does not read .env itself, because only secrets of the environment are masked. */
static bool environment_export(const char *procfile, bool is_simulated, size_t *lines, struct drd_error *e)
{
    struct procfile p = {0};
    if (is_simulated)
        host_name_forget();
    bool is_good = procfile_open(&p, procfile, cmd_warn_text, e) && dotenv_export(p.directory, cmd_warn_text, e) &&
                   procfile_addresses_read(&p, &chosen.addresses, (struct procfile_address[PROCFILE_NODES]){0}, e);
    if (is_good && is_simulated)
        is_good = lines_check(&p.lines, e) || error_wrap(e, "%s", procfile);
    *lines = p.lines.count;
    node_list_fini(&p.lines);
    return is_good;
}

bool service_command_prepare(struct cmd_context *c, const char *model, bool is_simulated)
{
    struct service_command *s = &chosen;
    struct drd_error *e = &c->error;
    char workload[PATH_MAX];
    if (!s->procfile || s->words.count) /* A search runs drd simulate in a fork, with the prepared words. */
        return true;
    size_t lines = 0;
    if (!s->is_script && !environment_export(s->procfile, is_simulated, &lines, e))
        return false;
    runtimes_export(is_simulated);
    if (!server_part_find("drd_workload", workload, e))
        return false;
    text_copy(model ? model : "", s->model_path, sizeof s->model_path);
    if ((!model && !server_part_find("service.model", s->model_path, e)) ||
        !model_file_read(&s->model, s->model_path, e))
        return false;

    words_add_all(&s->words, (char *[]){workload, "service", NULL});
    if (is_simulated)
        words_take(&s->words, xasprintf("--for=%" PRIu64, (uint64_t)((s->model.until + SECOND - 1) / SECOND)));
    if (s->put)
        words_add_all(&s->words, (char *[]){"--put", (char *)s->put, "--get", (char *)s->get, NULL});
    if (s->client)
        words_add_all(&s->words, (char *[]){"--client", (char *)s->client, NULL});
    for (size_t i = 0; i < s->addresses.count; i++)
        words_add_all(&s->words, (char *[]){"--address", (char *)s->addresses.item[i], NULL});
    if (s->is_linearizable)
        words_add(&s->words, "--linearizable");
    if (s->is_script)
        words_add(&s->words, TYPED_SERVICE_SCRIPT);
    words_add(&s->words, s->procfile);
    c->argv = s->words.word;
    c->argc = (int)s->words.count;
    secrets_note(c->argv);
    /* This tries the command, so the environment must be complete. A start script has no lines. */
    return !is_simulated || !lines || service_hosts_export(s->words.word, "", lines, false, e);
}

bool service_command_renew(struct words *command, const char *directory, bool is_foreign, struct drd_error *e)
{
    char workload[PATH_MAX];
    if (!typed_is_service(command->word))
        return true;
    if (!server_part_find("drd_workload", workload, e))
        return false;
    words_remove(command, 0);
    words_insert(command, 0, workload);

    const char *name = command->word[command->count - 1];
    char *procfile = *name != '/' && *directory ? xasprintf("%s/%s", directory, name) : xstrdup(name);
    size_t lines = 0;
    const bool is_good =
        words_have(command->word, TYPED_SERVICE_SCRIPT) || environment_export(procfile, true, &lines, e);
    runtimes_export(true);
    free(procfile);
    return is_good && (!lines || service_hosts_export(command->word, directory, lines, is_foreign, e));
}

void service_command_aim(struct search_options *o)
{
    o->setting.model = chosen.model_path;
    o->setting.strikes = chosen.model.until;
    o->model = &chosen.model;
    o->holds = "delays";
    o->setting.faults = o->has_workload = o->is_shipped = o->is_service = true;
    o->lacks_requests = !chosen.put;
}
