/* How the members are started: the cluster's addresses, the user's settings, and random values for some others. */
#include "workload/etcd/etcd.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"
#include "util/textfile.h"
#include "workload/etcd/user_settings.h"

#define CHOICES 4

/* A run has a few hundred writes. Small limits make it reach the code that a large cluster reaches. */
static const struct variation {
    const char *name;           /* Some releases put "experimental-" before it. */
    const char *value[CHOICES]; /* NULL: etcd's default. "ms" marks a duration. */
    const char *field;          /* its key in a configuration file, for releases that have no flag */
} variations[] = {
    {"snapshot-count", {"10", "25", "100", NULL}, NULL},
    {"snapshot-catchup-entries", {"2", "5", "20", NULL}, "SnapshotCatchUpEntries"},
    {"compaction-batch-limit", {"2", "10", NULL, NULL}, NULL},
    {"backend-batch-limit", {"1", "5", NULL, NULL}, NULL},
    {"backend-batch-interval", {"20ms", "1000ms", NULL, NULL}, NULL},
    {"watch-progress-notify-interval", {"100ms", "200ms", "500ms", "500ms"}, NULL},
    /* The check declines to change members until all have been connected for 5 s, which is rare under faults. */
    {"strict-reconfig-check", {"false", "false", "false", NULL}, NULL},
    /* etcd sizes its mapping of the database by the quota, and DRD records the file whenever it is mapped. */
    {"quota-backend-bytes", {"3600000", "3600000", "3600000", "3600000"}, NULL},
    {"log-level", {"warn", "warn", "warn", "warn"}, NULL},
    {"logger", {"zap", "zap", "zap", "zap"}, NULL},
};

/* These differ between members, or would make them find another cluster. */
static const char *const reserved[] = {"name",
                                       "data-dir",
                                       "wal-dir",
                                       "listen-",
                                       "advertise-client-urls",
                                       "initial-advertise-peer-urls",
                                       "initial-cluster",
                                       "discovery",
                                       "force-new-cluster",
                                       NULL};

struct setting {
    char *name, *value;
};

struct settings {
    struct setting *setting;
    size_t count;
};

static struct user_settings user;
static struct settings drawn;
static bool uses_file;

__attribute__((format(printf, 3, 4))) static void setting_add(struct settings *s, const char *name, const char *format,
                                                              ...)
{
    char value[PATH_MAX];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(value, sizeof value, format, arguments);
    va_end(arguments);
    *ARRAY_ADD(s->setting, s->count) = (struct setting){xstrdup(name), xstrdup(value)};
}

/* ---- Choosing ---- */

static char *help_read(const char *server)
{
    char *path = xasprintf("%s/help", cluster_directory());
    const pid_t pid = fork();
    if (!pid) {
        const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (fd >= 0 && dup2(fd, STDOUT_FILENO) >= 0 && dup2(fd, STDERR_FILENO) >= 0)
            execl(server, server, "--help", NULL);
        _exit(DRD_EXIT_CANNOT);
    }
    char *help = pid > 0 && waitpid(pid, NULL, 0) == pid ? textfile_read(path, DRD_EXIT_CANNOT, NULL) : NULL;
    free(path);
    return help;
}

static bool help_lists(const char *help, const char *name)
{
    const size_t length = strlen(name);
    for (const char *line = help; line; line = strchr(line, '\n')) {
        line += strspn(line, " \t\n");
        if (text_starts(line, "--") && text_starts(line + 2, name) && strchr(" \n", line[2 + length]))
            return true;
    }
    return false;
}

static void variation_draw(const struct variation *v, const char *help, struct chance *c)
{
    const char *value = v->value[chance_below(c, CHOICES)], *name = uses_file ? v->field : NULL;
    char experimental[64];
    snprintf(experimental, sizeof experimental, "experimental-%s", v->name);
    if (help_lists(help, v->name))
        name = v->name;
    else if (help_lists(help, experimental))
        name = experimental;
    if (!value || !name || user_setting(&user, v->name) || user_setting(&user, experimental) ||
        user_setting(&user, name))
        return;
    if (uses_file && text_ends(value, "ms")) /* A file has durations in nanoseconds. */
        setting_add(&drawn, name, "%.*s000000", (int)strlen(value) - 2, value);
    else
        setting_add(&drawn, name, "%s", value);
    workload_log("Setting %s=%s", name, value);
}

static bool user_enables(const char *name)
{
    const char *value = user_setting(&user, name);
    return value && *value && !text_is(value, "0") && !strchr("fF", *value);
}

void etcd_settings_choose(struct etcd *x, struct chance *c)
{
    struct drd_error e = {0};
    if (!user_settings_read(&user, x->options->flags, &e))
        workload_unchecked("%s", e.message);
    for (size_t i = 0; !user.is_file && i < user.count; i++)
        if (text_starts_any(user.setting[i].name, reserved))
            workload_unchecked("the workload decides --%s for each member; remove that flag", user.setting[i].name);
    uses_file = user.is_file || !*x->options->flags;
    if (user_enables("unsafe-no-fsync"))
        x->unsafe = "unsafe-no-fsync=true";
    if (user_enables("auto-compaction-retention"))
        x->compactable = INT64_MAX;

    char *help = help_read(x->options->server);
    if (!help || !help_lists(help, "initial-cluster"))
        workload_unchecked("%s --help does not list the flags of etcd; check that it runs", x->options->server);
    for (size_t i = 0; i < sizeof variations / sizeof *variations; i++)
        variation_draw(&variations[i], help, c);
    free(help);
}

/* ---- Starting ---- */

static struct settings member_settings(int nodes, int node, int generation, const char *directory)
{
    struct settings s = {0};
    char cluster[WORKLOAD_NODES * TEXT_MAX] = "";
    for (int n = 1, length = 0; n <= nodes; n++)
        length += snprintf(cluster + length, TEXT_MAX, "%sn%d=" URL_FORMAT, n > 1 ? "," : "", n, PEER_PORT(n));
    setting_add(&s, "name", "n%d", node);
    setting_add(&s, "data-dir", "%s", directory);
    setting_add(&s, "listen-client-urls", URL_FORMAT, CLIENT_PORT(node));
    setting_add(&s, "advertise-client-urls", URL_FORMAT, CLIENT_PORT(node));
    setting_add(&s, "listen-peer-urls", URL_FORMAT, PEER_PORT(node));
    setting_add(&s, "initial-advertise-peer-urls", URL_FORMAT, PEER_PORT(node));
    setting_add(&s, "initial-cluster", "%s", cluster);
    setting_add(&s, "initial-cluster-state", "%s", generation ? "existing" : "new");
    for (size_t i = 0; i < drawn.count; i++)
        setting_add(&s, drawn.setting[i].name, "%s", drawn.setting[i].value);
    return s;
}

static void file_write(const char *path, const struct settings *s)
{
    FILE *out = fopen(path, "we");
    for (size_t i = 0; out && i < user.count; i++)
        if (!text_starts_any(user.setting[i].name, reserved))
            fputs(user.setting[i].lines, out);
    for (size_t i = 0; out && i < s->count; i++)
        fprintf(out, "%s: %s\n", s->setting[i].name, s->setting[i].value);
    if (!out || fclose(out))
        workload_unchecked("cannot write %s: %s", path, strerror(errno));
}

void etcd_configure(const struct etcd *x, int node, int generation)
{
    char *directory = generation ? xasprintf("%s/n%d.%d", cluster_directory(), node, generation)
                                 : xasprintf("%s/n%d", cluster_directory(), node);
    const struct settings s = member_settings(x->options->nodes, node, generation, directory);
    char **word = NULL;
    size_t words = 0;
    *ARRAY_ADD(word, words) = xstrdup(x->options->server);
    if (uses_file) {
        char *path = xasprintf("%s.yaml", directory);
        file_write(path, &s);
        *ARRAY_ADD(word, words) = xstrdup("--config-file");
        *ARRAY_ADD(word, words) = path;
    }
    for (size_t i = 0; i < s.count; i++) {
        if (!uses_file)
            *ARRAY_ADD(word, words) = xasprintf("--%s=%s", s.setting[i].name, s.setting[i].value);
        free(s.setting[i].name);
        free(s.setting[i].value);
    }
    for (char *const *flag = x->options->flags; !uses_file && *flag; flag++)
        *ARRAY_ADD(word, words) = xstrdup(*flag);
    *ARRAY_ADD(word, words) = NULL;
    cluster_configure(node, (const char *const *)word);
    words_free(word);
    free(s.setting);
    free(directory);
}
