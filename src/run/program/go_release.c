#include "program/go_release.h"

#include <fcntl.h>
#include <gelf.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/alloc.h"
#include "util/text.h"

/* The lines that `go version -m` prints, from the main module on. NULL: there are none. The caller frees it. */
static char *modules_text(Elf *elf)
{
    size_t names;
    if (!elf || elf_getshdrstrndx(elf, &names) != 0)
        return NULL;
    for (Elf_Scn *section = NULL; (section = elf_nextscn(elf, section));) {
        GElf_Shdr header;
        const char *name = gelf_getshdr(section, &header) ? elf_strptr(elf, names, header.sh_name) : NULL;
        const Elf_Data *data = name && !strcmp(name, ".go.buildinfo") ? elf_rawdata(section, NULL) : NULL;
        const char *line = data && data->d_buf ? memmem(data->d_buf, data->d_size, "\nmod\t", 5) : NULL;
        if (line)
            return xstrndup(line + 1, data->d_size - (size_t)(line + 1 - (const char *)data->d_buf));
    }
    return NULL;
}

static bool has_component(const char *path, const char *name)
{
    const size_t length = strlen(name);
    for (const char *slash = path; (slash = strchr(slash, '/')); slash++) {
        if (!strncmp(slash + 1, name, length) && (!slash[1 + length] || slash[1 + length] == '/'))
            return true;
    }
    return false;
}

/* A main module without a version may only wrap the server: "etcd" around "go.etcd.io/etcd/server/v3". Modules from
 * the main module's own repository have placeholders as versions, and a line "=>" replaces them. */
static bool release_find(char *text, struct go_release *out)
{
    *out = (struct go_release){0};
    for (char *line; (line = strsep(&text, "\n"));) {
        const char *kind = strsep(&line, "\t");
        char *path = strsep(&line, "\t");
        const char *version = strsep(&line, "\t");
        const bool is_main = !strcmp(kind, "mod");
        if (!version)
            continue;

        char *slash = strrchr(path, '/');
        if (slash && slash[1] == 'v' && slash[2] && !slash[2 + strspn(slash + 2, "0123456789")])
            *slash = '\0';
        if (is_main)
            text_copy(text_base_name(path), out->module, sizeof out->module);
        const bool is_wrapped = !strcmp(kind, "dep") && !strcmp(text_base_name(path), "server") &&
                                has_component(path, out->module) && !(text && text_starts(text, "=>"));
        if (*version == 'v' && (is_main || is_wrapped)) {
            text_copy(version + 1, out->version, sizeof out->version);
            return true;
        }
    }
    return false;
}

bool go_release_read(const char *path, struct go_release *out)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0)
        return false;

    elf_version(EV_CURRENT);
    Elf *elf = elf_begin(fd, ELF_C_READ_MMAP, NULL);
    char *text = modules_text(elf);
    const bool is_found = text && release_find(text, out);
    free(text);
    elf_end(elf);
    close(fd);
    return is_found;
}
