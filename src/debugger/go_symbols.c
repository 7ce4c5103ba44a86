/* A plain `go test` links without DWARF. Linking again with it gives the same code at the same addresses, if the source
 * is unchanged. That is checked before a debugger gets the new file. */
#include <fcntl.h>
#include <gelf.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "debugger/debugger.h"
#include "replay/session.h"
#include "store/origin.h"
#include "util/text.h"

struct binary {
    int fd;
    Elf *elf;
};

static struct binary binary_open(const char *path)
{
    struct binary b = {.fd = open(path, O_RDONLY | O_CLOEXEC)};
    elf_version(EV_CURRENT);
    b.elf = b.fd < 0 ? NULL : elf_begin(b.fd, ELF_C_READ_MMAP, NULL);
    return b;
}

static void binary_close(struct binary b)
{
    elf_end(b.elf);
    if (b.fd >= 0)
        close(b.fd);
}

static Elf_Scn *section_find(struct binary b, const char *name, GElf_Shdr *header)
{
    size_t names;
    if (!b.elf || elf_getshdrstrndx(b.elf, &names))
        return NULL;
    for (Elf_Scn *s = NULL; (s = elf_nextscn(b.elf, s));) {
        const char *found = gelf_getshdr(s, header) ? elf_strptr(b.elf, names, header->sh_name) : NULL;
        if (found && !strcmp(found, name))
            return s;
    }
    return NULL;
}

static bool has_dwarf(struct binary b)
{
    GElf_Shdr header;
    return section_find(b, ".debug_info", &header) || section_find(b, ".zdebug_info", &header);
}

static bool is_same_section(struct binary a, struct binary b, const char *name, bool in_place, bool in_content)
{
    GElf_Shdr x, y;
    Elf_Scn *first = section_find(a, name, &x), *second = section_find(b, name, &y);
    if (!first || !second)
        return first == second;
    if (x.sh_size != y.sh_size || (in_place && x.sh_addr != y.sh_addr))
        return false;
    const Elf_Data *p = elf_rawdata(first, NULL), *q = elf_rawdata(second, NULL);
    return !in_content || (p && q && p->d_buf && q->d_buf && !memcmp(p->d_buf, q->d_buf, p->d_size));
}

/* The function table has the line numbers, so an added comment counts as a change too. */
static bool is_same_program(struct binary a, struct binary b)
{
    static const char *const variables[] = {".data", ".bss", ".noptrdata", ".noptrbss"};
    bool is_same = is_same_section(a, b, ".text", true, true) && is_same_section(a, b, ".gopclntab", false, true);
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++)
        is_same = is_same && is_same_section(a, b, variables[i], true, false);
    return is_same;
}

static bool is_own_directory(const char *path)
{
    struct stat st;
    return !stat(path, &st) && S_ISDIR(st.st_mode) && st.st_uid == geteuid();
}

/* A test runs in the directory of its package. */
static void link_again(const struct debugger *d, const char *output)
{
    const struct manifest *m = tracer_manifest(d->tracer);
    struct pclntab_function f;
    const bool has_race = pclntab_lookup(&d->go->table, "runtime.racefuncenter", &f);
    const pid_t pid = fork();
    if (pid) {
        if (pid > 0)
            waitpid(pid, NULL, 0);
        return;
    }

    /* These variables can name programs to execute, so a run from elsewhere does not get to set them. */
    const bool is_trusted = origin_is_local(d->store);
    for (char **entry = m->env; is_trusted && *entry; entry++) {
        if (!strncmp(*entry, "GO", 2) || !strncmp(*entry, "CGO_", 4) || !strncmp(*entry, "PATH=", 5) ||
            !strncmp(*entry, "PWD=", 4))
            putenv(*entry);
    }
    setenv("GOPROXY", "off", 1);
    sigprocmask(SIG_SETMASK, &tracer_replay(d->tracer)->old_mask, NULL);
    const int nowhere = open("/dev/null", O_RDWR);
    for (int fd = 0; fd < 3; fd++)
        dup2(nowhere, fd);
    if (!chdir(m->cwd))
        execlp("go", "go", "test", "-c", "-vet=off", "-o", output, has_race ? "-race" : "-race=false", NULL);
    _exit(1);
}

void go_symbols_find(struct debugger *d)
{
    char linked[PATH_MAX];
    const char *name = text_base_name(d->process->exe), *suffix = strrchr(name, '.');
    const bool is_test = suffix && !strcmp(suffix, ".test");
    const struct binary recorded = binary_open(d->program);
    d->lacks_go_symbols = !has_dwarf(recorded);

    if (d->lacks_go_symbols && is_test && is_own_directory(tracer_manifest(d->tracer)->cwd)) {
        snprintf(linked, sizeof linked, "%s/linked.test", d->directory.path);
        link_again(d, linked);
        const struct binary fresh = binary_open(linked);
        d->lacks_go_symbols = !has_dwarf(fresh) || !is_same_program(recorded, fresh);
        if (!d->lacks_go_symbols)
            memcpy(d->program, linked, sizeof linked);
        binary_close(fresh);
    }
    binary_close(recorded);

    if (d->lacks_go_symbols && is_test)
        debugger_notice(d, "no variables: the test has no debug information, and its source is missing or has changed; "
                           "build it with `go test -c` and record that");
    else if (d->lacks_go_symbols)
        debugger_notice(d, "no variables: the program has no debug information; record a build without -ldflags=-w");
}
