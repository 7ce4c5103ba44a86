#include "runner/cargo_capture.h"

#include <gelf.h>
#include <string.h>

#include "runner/words.h"
#include "util/state_marker.h"
#include "util/text.h"

#define HARNESS_VARIABLE "RUST_TEST_NOCAPTURE" /* The harness reads it, so its program has this text. */

static bool section_has(Elf *elf, const char *name, const char *text)
{
    size_t names;
    if (elf_getshdrstrndx(elf, &names))
        return false;
    for (Elf_Scn *section = NULL; (section = elf_nextscn(elf, section));) {
        GElf_Shdr header;
        const char *own = gelf_getshdr(section, &header) ? elf_strptr(elf, names, header.sh_name) : NULL;
        const Elf_Data *data = own && text_is(own, name) ? elf_rawdata(section, NULL) : NULL;
        if (data && data->d_buf)
            return memmem(data->d_buf, data->d_size, text, strlen(text)) != NULL;
    }
    return false;
}

static bool shows_output(char *const *command, char *const *environment)
{
    for (char *const *entry = environment; entry && *entry; entry++) {
        if (text_starts(*entry, HARNESS_VARIABLE "=") && !text_is(*entry, HARNESS_VARIABLE "=0"))
            return true;
    }
    return words_have(command, CARGO_NO_CAPTURE) || words_have(command, "--no-capture");
}

bool cargo_captures_state(int fd, char *const *command, char *const *environment)
{
    if (fd < 0 || shows_output(command, environment) || words_have(command, "--list"))
        return false;

    elf_version(EV_CURRENT);
    Elf *elf = elf_begin(fd, ELF_C_READ_MMAP, NULL);
    const bool is_rust = elf && section_has(elf, ".comment", "rustc"); /* This spares other programs the search. */
    const bool captures =
        is_rust && section_has(elf, ".rodata", HARNESS_VARIABLE) && section_has(elf, ".rodata", STATE_MARKER);
    elf_end(elf);
    return captures;
}
