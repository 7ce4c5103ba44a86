#include "launch/service_file.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "record/launch.h"
#include "util/text.h"
#include "util/textfile.h"

#define FIRST_LINE 256
#define COMPOSE_KEY "services:"

static void first_line_read(const char *path, char line[FIRST_LINE])
{
    FILE *in = fopen(path, "re");
    if (!in || !fgets(line, FIRST_LINE, in))
        *line = '\0';
    if (in)
        fclose(in);
}

/* A line of a Procfile would have a command after the key. */
static bool has_compose_key(const char *path)
{
    bool has = false;
    char *text = textfile_read(path, DRD_EXIT_USAGE, NULL);
    for (char *rest = text, *line; (line = strsep(&rest, "\n"));) {
        const char *value = text_after(line, COMPOSE_KEY);
        has |= value && strspn(value, " \t\r") == strcspn(value, "#");
    }
    free(text);
    return has;
}

static bool has_procfile_name(const char *name)
{
    const char *dot = strrchr(name, '.');
    return !strncasecmp(name, SERVICE_FILE_DEFAULT, strlen(SERVICE_FILE_DEFAULT)) ||
           (dot && !strcasecmp(dot + 1, SERVICE_FILE_DEFAULT));
}

/* A Procfile from a Windows drive is executable, and a script from an archive is not. */
enum service_file service_file_kind(const char *path, bool has_requests)
{
    const char *name = text_base_name(path);
    const bool is_named = has_procfile_name(name);
    const bool is_yaml = text_ends(name, ".yml") || text_ends(name, ".yaml");
    if (!is_named && !is_yaml && !has_requests)
        return SERVICE_FILE_OTHER;

    char line[FIRST_LINE];
    first_line_read(path, line);
    if (text_starts(line, "\177ELF"))
        return SERVICE_FILE_OTHER;
    if (text_starts(line, "#!") && (!is_named || !access(path, X_OK)))
        return SERVICE_FILE_SCRIPT;
    if (!is_named && (text_ends(name, ".sh") || text_ends(name, ".bash")))
        return SERVICE_FILE_SCRIPT;
    if ((is_yaml && strstr(name, "compose")) || has_compose_key(path))
        return SERVICE_FILE_COMPOSE;
    return is_named || (has_requests && !access(path, R_OK)) ? SERVICE_FILE_PROCFILE : SERVICE_FILE_OTHER;
}

bool service_script_check(char *const *command, struct drd_error *e)
{
    if (access(*command, R_OK) && !launch_find_program(*command, (char[PATH_MAX]){0}, NULL))
        return error_set(e, DRD_EXIT_USAGE, "%.200s: not found; --put and --get need a Procfile or a start script",
                         *command);
    char line[FIRST_LINE];
    first_line_read(*command, line);
    if (text_ends(line, "\r\n") || textfile_mark_length(line))
        return error_set(e, DRD_EXIT_USAGE, "%.200s: a shell cannot run a script with CRLF or a BOM; use dos2unix",
                         *command);
    return true;
}
