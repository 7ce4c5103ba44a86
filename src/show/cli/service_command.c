#include "cli/service_command.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/plan_file.h"
#include "cli/server_command.h"
#include "explore/search.h"
#include "jvm/option.h"
#include "record/procfile_address.h"
#include "runner/jvm_flags.h"
#include "runner/typed.h"
#include "simulate/environment.h"
#include "util/alloc.h"
#include "util/secret.h"
#include "util/text.h"
#include "util/textfile.h"
#include "util/units.h"

#define STANDARD_NAME "Procfile"
#define COMPOSE_KEY "services:"

static struct service_command chosen = {.version = SIMULATOR_NEWEST};

const struct args_option service_options[] = {
    {ARGS_STRING, 0, "put", "REQUEST", "with a Procfile, write like this: 'PUT /keys/KEY VALUE'", &chosen.put},
    {ARGS_STRING, 0, "get", "REQUEST", "and read like this: 'GET /keys/KEY'", &chosen.get},
    {ARGS_STRING, 0, "client", "COMMAND", "give the requests to this program, one per line", &chosen.client},
    {ARGS_LIST, 0, "address", "NODE=PORT", "send this node's requests to [HOST:]PORT, or none", &chosen.addresses},
    {ARGS_FLAG, 0, "linearizable", NULL, "with --get, count a stale read as a failure", &chosen.is_linearizable},
    {0},
};

static bool is_program(const char *path)
{
    char start[5] = "";
    FILE *in = access(path, X_OK) ? NULL : fopen(path, "re");
    const bool is_read = in && fgets(start, sizeof start, in);
    if (in)
        fclose(in);
    return is_read && (text_starts(start, "#!") || text_is(start, "\177ELF"));
}

/* A Procfile from a Windows drive is executable. With requests, it may have any name. */
static bool names_procfile(const struct cmd_context *c)
{
    const char *name = text_base_name(*c->argv);
    const char *dot = strrchr(name, '.');
    const bool has_name =
        !strncasecmp(name, STANDARD_NAME, strlen(STANDARD_NAME)) || (dot && !strcasecmp(dot + 1, STANDARD_NAME));
    const bool has_request = chosen.put || (!c->dashed && words_value(c->argv, "--put"));
    return (has_name || (has_request && !access(*c->argv, R_OK))) && !is_program(*c->argv);
}

static bool names_compose_file(const struct cmd_context *c)
{
    const bool is_yaml = text_ends(*c->argv, ".yml") || text_ends(*c->argv, ".yaml");
    if (is_program(*c->argv) || (!is_yaml && !names_procfile(c)))
        return false;
    char *text = textfile_read(*c->argv, DRD_EXIT_USAGE, NULL);
    bool is_compose = text && is_yaml && strstr(text_base_name(*c->argv), "compose");
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
        const char *value = text_starts(line, COMPOSE_KEY) ? line + strlen(COMPOSE_KEY) : NULL;
        is_compose |= value && strspn(value, " \t\r") == strcspn(value, "#");
    }
    free(text);
    return is_compose;
}

static bool client_check(const struct service_command *s, struct drd_error *e)
{
    if (!s->client[strspn(s->client, " \t")])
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
        return error_set(e, DRD_EXIT_USAGE, "--put and --get need a Procfile in place of the command");
    if (!strstr(s->put, "VALUE"))
        return error_set(e, DRD_EXIT_USAGE,
                         "--put lacks the word VALUE; expected a request such as 'PUT /keys/KEY VALUE'");
    if (!s->get[strspn(s->get, " \t")])
        return error_set(e, DRD_EXIT_USAGE, "--get is empty; expected a request such as 'GET /keys/KEY'");
    if (s->client)
        return client_check(s, e);
    if (text_starts(s->put + strspn(s->put, "ACEGHOPSTU"), " https://"))
        return error_set(e, DRD_EXIT_USAGE, "--put: DRD's client has no TLS; use a command, such as curl with PORT");
    return true;
}

bool service_command_parse(struct cmd_context *c, const struct args_option *const *tables)
{
    if (c->argc && names_compose_file(c))
        return error_set(&c->error, DRD_EXIT_USAGE,
                         "%.200s: DRD reads no compose file; write each service as a line of a Procfile, as in "
                         "docs/service.md#from-a-compose-file",
                         *c->argv);
    if (!c->argc && (chosen.put || chosen.get)) {
        chosen.procfile = STANDARD_NAME;
    } else if (c->argc && names_procfile(c)) {
        chosen.procfile = *c->argv;
        if (!args_parse(tables, true, &c->argc, &c->argv, &c->error))
            return false;
        if (c->argc)
            return error_set(&c->error, DRD_EXIT_USAGE,
                             "%.64s: unexpected after a Procfile; put each request in quotes%s", *c->argv,
                             text_is(c->command->name, "record") ? ", or use --procfile FILE -- CMD" : "");
    }
    return requests_check(&chosen, &c->error);
}

const struct service_command *service_command(void)
{
    return chosen.procfile ? &chosen : NULL;
}

void service_command_fit(const struct plan *plan)
{
    chosen.version = plan_version(plan);
}

/* Each restart would compile again, under faults. */
static bool lines_check(const struct node_list *lines, struct drd_error *e)
{
    static const char *const builder[] = {"go run ", "cargo run", "mvn ", "./mvnw ", "gradle ", "./gradlew ", NULL};
    for (const struct recorder_node *line = lines->item; line < lines->item + lines->count; line++) {
        for (const char *at = line->command; *at; at++) {
            if ((at == line->command || at[-1] == ' ') && text_starts_any(at, builder))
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

/* The workload does not read .env itself, because only secrets of the environment are masked. */
static bool environment_export(const char *procfile, bool is_simulated, struct drd_error *e)
{
    struct procfile p = {0};
    if (is_simulated && chosen.version >= SIMULATOR_INDEPENDENT)
        host_name_forget();
    bool is_good = procfile_open(&p, procfile, cmd_warn_text, e) && dotenv_export(p.directory, e) &&
                   procfile_addresses_read(&p, &chosen.addresses, (struct procfile_address[PROCFILE_NODES]){0}, e);
    if (is_good && is_simulated) {
        is_good = lines_check(&p.lines, e) || error_wrap(e, "%s", procfile);
        setenv("PYTHONDONTWRITEBYTECODE", "1", 0); /* One node's power failure would tear the files of all. */
        jvm_flags_export();
    }
    setenv("PYTHONUNBUFFERED", "1", 0); /* A killed node would never print its last lines. */
    node_list_fini(&p.lines);
    return is_good;
}

/* A workload with a version chooses the processors of each run itself. */
static void processors_export(const struct words *command)
{
    if (!typed_service_has_version(command->word))
        setenv("GOMAXPROCS", "4", 0);
}

bool service_command_prepare(struct cmd_context *c, const char *model, bool is_simulated)
{
    struct service_command *s = &chosen;
    struct drd_error *e = &c->error;
    char workload[PATH_MAX];
    if (!s->procfile || s->words.count) /* A search runs drd simulate in a fork, with the prepared words. */
        return true;
    if (!environment_export(s->procfile, is_simulated, e) || !server_part_find("drd_workload", workload, e))
        return false;
    text_copy(model ? model : "", s->model_path, sizeof s->model_path);
    if ((!model && !server_part_find("service.model", s->model_path, e)) ||
        !model_file_read(&s->model, s->model_path, e))
        return false;

    words_add_all(&s->words, (char *[]){workload, "service", NULL});
    if (is_simulated)
        words_take(&s->words, xasprintf("--for=%" PRIu64, (uint64_t)((s->model.until + SECOND - 1) / SECOND)));
    if (s->version >= SIMULATOR_INDEPENDENT)
        words_take(&s->words, xasprintf(TYPED_SERVICE_VERSION "%d", s->version));
    if (s->put)
        words_add_all(&s->words, (char *[]){"--put", (char *)s->put, "--get", (char *)s->get, NULL});
    if (s->client)
        words_add_all(&s->words, (char *[]){"--client", (char *)s->client, NULL});
    for (size_t i = 0; i < s->addresses.count; i++)
        words_add_all(&s->words, (char *[]){"--address", (char *)s->addresses.item[i], NULL});
    if (s->is_linearizable)
        words_add(&s->words, "--linearizable");
    words_add(&s->words, s->procfile);
    if (is_simulated)
        processors_export(&s->words);
    c->argv = s->words.word;
    c->argc = (int)s->words.count;
    secrets_note(c->argv);
    return true;
}

bool service_command_renew(struct words *command, const char *directory, struct drd_error *e)
{
    char workload[PATH_MAX];
    if (!typed_is_service(command->word))
        return true;
    if (!server_part_find("drd_workload", workload, e))
        return false;
    words_remove(command, 0);
    words_insert(command, 0, workload);
    processors_export(command);

    const char *name = command->word[command->count - 1];
    char *procfile = *name != '/' && *directory ? xasprintf("%s/%s", directory, name) : xstrdup(name);
    const bool is_good = environment_export(procfile, true, e);
    free(procfile);
    return is_good;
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
