/* Whether a file that a server reads may hold its data, as opposed to its code or its configuration. */
#include <string.h>

#include "incident/collector.h"
#include "incident/exits.h"
#include "util/text.h"

/* A program in PREFIX/bin has its own files in PREFIX/lib and the like. "/var/lib/server" is no such directory. */
static bool is_installed_with(const char *path, const char *program)
{
    static const char *const directories[] = {"/lib/", "/lib64/", "/share/", "/conf/", "/etc/", "/ssl/", NULL};
    const char *bin = program ? strstr(program, "/bin/") : NULL;
    const size_t prefix = bin ? (size_t)(bin - program) : 0;
    return bin && !strncmp(path, program, prefix) && text_starts_any(path + prefix, directories);
}

bool data_file_has_name(const char *path, const char *program)
{
    static const char *const code[] = {".jar", ".class", ".so",   ".py", ".pyc", ".pth", ".rb", ".js",
                                       ".sh",  ".beam",  ".boot", ".ez", ".app", ".jsa", NULL};
    static const char *const settings[] = {".conf", ".config", ".cfg", ".ini", ".properties", ".yml",
                                           ".yaml", ".toml",   ".hcl", ".xml", ".env",        ".pem",
                                           ".crt",  ".key",    ".jks", ".pid", ".lock",       NULL};
    static const char *const others[] = {
        "/hsperfdata_", "/site-packages/", "/__pycache__", "/node_modules/", ".so.", "/usr/local/lib/", NULL};
    path = flow_path_local(path);
    const char *name = text_base_name(path);
    const bool is_settings = text_ends_any(name, settings) || *name == '.' || text_starts(name, "config");
    const bool is_code = text_ends_any(name, code) || is_installed_with(path, program) || files_is_system(path);
    return !is_settings && !is_code && !text_mentions_any(path, others);
}

bool data_file_has_content(const struct flow_read *r, bool is_written_by_server)
{
    static const char elf[] = "\177ELF";
    if (is_written_by_server || !r->read_only)
        return true;
    if (!r->offset && text_bytes_start(r->data, r->length, elf))
        return false;
    if (!r->offset && r->length >= 2 && !memcmp(r->data, "#!", 2))
        return false;
    return !text_ends(r->file->path, ".json") || strstr(r->file->path, "snap") || strstr(r->file->path, "raft");
}

bool exit_text_is_about_data(const char *text)
{
    static const char *const words[] = {"corrupt", "checksum",  "crc",        "truncat", "short read", "EOF",
                                        "magic",   "wal:",      "snapshot",   "segment", "database",   "on disk",
                                        "decod",   "unmarshal", "deserializ", "page",    NULL};
    return text_mentions_any(text, words);
}
