/* The servers' configuration. The user's file overrides the workload's settings. Names, addresses and directories are
 * flags, which override both. */
#include "workload/nats/nats.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

#define ROUTE_PORT 6220 /* plus the number of the node */
/* The password "admin" in bcrypt. A plain password would put a warning into the log of each start. */
#define ADMIN_HASH "$2a$04$drdworkloadadminsaltsewNUZdpBuKGUdqNClNTANVl7B2YiI8EW"

struct words {
    const char **word;
    size_t count;
};

struct setup {
    const struct workload_options *options;
    char *users_file;   /* absolute; NULL: none */
    struct words flags; /* the user's other flags */
    char *file;
};

static void words_add(struct words *w, const char *const *more, size_t count)
{
    for (size_t i = 0; i < count; i++)
        *ARRAY_ADD(w->word, w->count) = more[i];
}

#define WORDS_ADD(w, ...)                                                                                              \
    words_add(w, (const char *const[]){__VA_ARGS__}, sizeof((const char *const[]){__VA_ARGS__}) / sizeof(char *))

/* Go's flags have one or two dashes, and their value after "=" or in the next word. */
static void flags_read(struct setup *s)
{
    for (char *const *flag = s->options->flags; *flag; flag++) {
        const char *name = *flag + strspn(*flag, "-"), *path = NULL;
        const bool is_flag = name != *flag;
        if (is_flag && (text_is(name, "c") || text_is(name, "config")) && flag[1])
            path = *++flag;
        else if (is_flag && (text_starts(name, "c=") || text_starts(name, "config=")))
            path = strchr(name, '=') + 1;
        else
            WORDS_ADD(&s->flags, *flag);
        if (path && !(s->users_file = realpath(path, NULL)))
            workload_unchecked("cannot read the configuration %s: %s", path, strerror(errno));
    }
}

/* The setting has the names sync and sync_interval. A file that is included may have it too. */
static bool may_set_sync(const char *path)
{
    FILE *in = fopen(path, "re");
    bool may = false;
    char *line = NULL;
    for (size_t size = 0; in && !may && getline(&line, &size, in) > 0;) {
        line[strcspn(line, "#")] = '\0';
        may = !text_starts(text_unindented(line), "//") &&
              text_mentions_any(line, (const char *const[]){"sync", "include", NULL});
    }
    free(line);
    if (in)
        fclose(in);
    return may;
}

static void file_write(const struct setup *s, bool syncs_always)
{
    FILE *out = fopen(s->file, "we");
    if (!out)
        workload_unchecked("cannot write %s: %s", s->file, strerror(errno));
    fputs("accounts { $SYS { users: [{user: admin, password: \"" ADMIN_HASH "\"}] } }\n"
          "lame_duck_grace_period: \"1s\"\n",
          out);
    /* A later block replaces one with the same spelling, but the server reads blocks of all spellings. */
    if (syncs_always)
        fputs("jetStreaM { sync_interval: always }\n", out);
    if (s->users_file) {
        /* The server takes even an absolute path as relative to the including file. */
        fputs("include \".", out);
        for (const char *slash = cluster_directory(); (slash = strchr(slash, '/')); slash++)
            fputs("/..", out);
        fprintf(out, "%s\"\n", s->users_file);
    }
    if (fclose(out))
        workload_unchecked("cannot write %s: %s", s->file, strerror(errno));
}

/* The result ends with NULL, and is never freed. */
static const char *const *command_of(const struct setup *s, int node, const char *last)
{
    struct words w = {0};
    WORDS_ADD(&w, s->options->server, "-c", s->file, "-js", "-n", xasprintf("n%d", node), "-sd",
              xasprintf("%s/n%d", cluster_directory(), node), "-a", "127.0.0.1", "-p",
              xasprintf("%d", NATS_CLIENT_PORT + node), "-m", xasprintf("%d", NATS_MONITOR_PORT + node));
    if (s->options->nodes > 1) {
        char routes[WORKLOAD_NODES * 32] = "";
        for (int peer = 1; peer <= s->options->nodes; peer++)
            if (peer != node)
                sprintf(routes + strlen(routes), "%snats://127.0.0.1:%d", *routes ? "," : "", ROUTE_PORT + peer);
        WORDS_ADD(&w, "--cluster_name", "drd", "--cluster", xasprintf("nats://127.0.0.1:%d", ROUTE_PORT + node),
                  "--routes", xstrdup(routes));
    }
    words_add(&w, s->flags.word, s->flags.count);
    WORDS_ADD(&w, last, NULL);
    return w.word;
}

/* With -t, the server checks its flags and its configuration, and exits. */
static bool is_accepted(const struct setup *s, struct drd_error *e)
{
    const char *const *argv = command_of(s, 1, "-t");
    int ends[2], status = 0;
    const pid_t pid = pipe2(ends, O_CLOEXEC) ? -1 : fork();
    if (pid < 0)
        return error_set_errno(e, DRD_EXIT_CANNOT, "cannot start it");
    if (!pid) {
        dup2(ends[1], STDOUT_FILENO);
        dup2(ends[1], STDERR_FILENO);
        execv(argv[0], (char *const *)argv);
        dprintf(STDERR_FILENO, "cannot start it: %s\n", strerror(errno));
        _exit(DRD_EXIT_CANNOT);
    }
    close(ends[1]);
    struct buffer output = {0};
    char piece[4096];
    for (ssize_t size; (size = read(ends[0], piece, sizeof piece)) > 0;)
        buffer_add(&output, piece, (size_t)size);
    buffer_add(&output, "", 1);
    close(ends[0]);
    waitpid(pid, &status, 0);

    /* After an unknown flag, the server prints its usage and exits with status 0. */
    const char *text = (const char *)output.data;
    const bool is_valid = !status && !text_starts(text, "flag ");
    error_set(e, DRD_EXIT_CANNOT, "%.*s", (int)strcspn(text, "\n"), text);
    free(output.data);
    return is_valid;
}

static void configure(struct setup *s, struct chance *c)
{
    struct drd_error e = {0};
    if (chance_below(c, 2) && !(s->users_file && may_set_sync(s->users_file))) {
        file_write(s, true);
        if (is_accepted(s, &e)) /* Releases before 2.10 lack the setting. */
            return;
    }
    file_write(s, false);
    if (*s->options->flags && !is_accepted(s, &e))
        workload_unchecked("the server rejects its flags or its configuration: %s", e.message);
}

/* Each server is asked for its setting, since a configuration has many ways to say it. */
static bool setting_attempt(void *context, struct drd_error *e)
{
    struct nats *n = context;
    static char setting[48];
    for (int node = 1; node <= n->options->nodes; node++) {
        json_t *view = nats_monitor(node, "/jsz", e);
        if (!view)
            return false;
        const json_t *config = json_object_get(view, "config");
        const uint64_t ms = jr_uint(config, "sync_interval") / MILLISECOND;
        const bool is_enabled = *jr_text(config, "store_dir"), syncs_always = jr_bool(config, "sync_always");
        json_decref(view);
        if (!is_enabled)
            return error_set(e, DRD_EXIT_CANNOT, "n%d has not enabled JetStream", node);
        if (syncs_always || !ms)
            snprintf(setting, sizeof setting, "sync_interval=%s", syncs_always ? "always" : "unsupported");
        else if (ms % 1000)
            snprintf(setting, sizeof setting, "sync_interval=%" PRIu64 "ms", ms);
        else
            snprintf(setting, sizeof setting, "sync_interval=%" PRIu64 "%s", ms / (ms % 60000 ? 1000 : 60000),
                     ms % 60000 ? "s" : "m");
        n->setting = n->options->profile == PROFILE_POWER && !syncs_always ? setting : NULL;
    }
    workload_log("nodes=%d replicas=%d %s", n->options->nodes, n->replicas, setting);
    return true;
}

void nats_servers_start(struct nats *n, struct chance *c)
{
    struct setup s = {.options = n->options, .file = xasprintf("%s/nats.conf", cluster_directory())};
    flags_read(&s);
    configure(&s, c);
    for (int node = 1; node <= n->options->nodes; node++) {
        cluster_configure(node, command_of(&s, node, NULL));
        cluster_start(node);
    }
    struct drd_error e = {0};
    if (!workload_within(20 * SECOND, setting_attempt, n, &e))
        workload_unchecked("a server did not start: %s", e.message);
}

bool nats_server_is_healthy(int node, struct drd_error *e)
{
    json_t *health = nats_monitor(node, "/healthz", e);
    json_decref(health);
    return health;
}

static bool health_attempt(void *node, struct drd_error *e)
{
    return nats_server_is_healthy(*(const int *)node, e);
}

bool nats_server_restart(int node, struct drd_error *e)
{
    return cluster_stop(node, e) && cluster_restart(node, e) && workload_within(20 * SECOND, health_attempt, &node, e);
}
