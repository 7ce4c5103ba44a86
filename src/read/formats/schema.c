#include "formats/schema.h"

#include <ctype.h>
#include <fcntl.h>
#include <fts.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "formats/protobuf.h"
#include "util/alloc.h"
#include "util/json_read.h"
#include "util/text.h"
#include "util/textfile.h"

#define NAME_SIZE 256
#define STATEMENT_WORDS 12
#define DESCRIPTOR_MOST (1u << 18) /* bytes */
#define FILES_MOST 50000           /* A run may have been made in a home directory. */

static void field_add(json_t *fields, uint64_t number, const char *name, const char *type, bool is_list)
{
    char key[TEXT_MAX];
    text_number(number, key, sizeof key);
    json_object_set_new(fields, key, json_pack("{sssssb}", "name", name, "type", type, "is_list", is_list));
}

/* Takes `fields` over. */
static void definition_add(json_t *schema, const char *name, json_t *fields)
{
    const json_t *known = json_object_get(schema, name);
    json_object_set(schema, name, known && !json_equal(known, fields) ? json_null() : fields);
    json_decref(fields);
}

static void method_add(json_t *schema, const char *service, const char *name, const char *request, const char *answer)
{
    json_t *fields = json_object();
    char *full = xasprintf("%s.%s", service, name);
    field_add(fields, 1, "", request, false);
    field_add(fields, 2, "", answer, false);
    definition_add(schema, full, fields);
    free(full);
}

/* ---- .proto files (protobuf.dev/reference/protobuf/proto3-spec) ---- */

struct statement {
    char word[STATEMENT_WORDS][NAME_SIZE];
    size_t words;
    char end; /* ';', '{', '}', or 0 at the end of the file */
};

/* Skips a comment, a string, or else one character. */
static const char *filler_skip(const char *p)
{
    if (text_starts(p, "//"))
        return strchrnul(p, '\n');
    if (text_starts(p, "/*"))
        return strstr(p + 2, "*/") ? strstr(p + 2, "*/") + 2 : strchr(p, '\0');
    if (*p != '"' && *p != '\'')
        return p + 1;
    const char quote = *p++;
    while (*p && *p != quote)
        p += *p == '\\' && p[1] ? 2 : 1;
    return p + (*p != '\0');
}

/* Keeps names and numbers. Options in brackets are left out. */
static void statement_read(const char **text, struct statement *s)
{
    const char *p = *text;
    s->words = 0;
    for (int brackets = 0; *p && (brackets > 0 || !strchr(";{}", *p));) {
        int length = 0;
        while (text_is_in_word(p[length]) || p[length] == '.')
            length++;
        const bool is_stream = s->words && text_is(s->word[0], "rpc") && length == 6 && text_starts(p, "stream");
        if (length && !brackets && !is_stream && s->words < STATEMENT_WORDS)
            snprintf(s->word[s->words++], NAME_SIZE, "%.*s", length, p);
        brackets += (*p == '[') - (*p == ']');
        p = length ? p + length : filler_skip(p);
    }
    s->end = *p;
    *text = p + (*p != '\0');
}

static bool statement_is(const struct statement *s, const char *keyword, size_t words)
{
    return s->words == words && text_is(s->word[0], keyword);
}

/* `fields` is NULL outside a message. A map is left out: the order of its items differs between equal messages. */
static void block_read(json_t *schema, const char **text, const char *outer, json_t *fields, unsigned depth)
{
    struct statement s = {.end = ';'};
    char *scope = xstrdup(outer);
    while (s.end && s.end != '}' && depth < TREE_DEPTH_MOST) {
        statement_read(text, &s);
        const size_t n = s.words;
        if (statement_is(&s, "package", 2) && !depth) {
            free(scope);
            scope = xasprintf(".%s", s.word[1]);
        } else if (statement_is(&s, "rpc", 5)) {
            method_add(schema, scope, s.word[1], s.word[2], s.word[4]);
        } else if ((n == 3 || n == 4) && !text_is(s.word[0], "option") && !text_is(s.word[0], "reserved")) {
            field_add(fields, strtoull(s.word[n - 1], NULL, 0), s.word[n - 2], s.word[n - 3],
                      statement_is(&s, "repeated", 4));
        }
        if (s.end != '{')
            continue;
        char *inner = xasprintf("%s.%s", scope, s.word[1]);
        json_t *own = statement_is(&s, "message", 2) ? json_object() : NULL;
        block_read(schema, text, inner, statement_is(&s, "oneof", 2) ? fields : own, depth + 1);
        if (own)
            definition_add(schema, inner, own);
        free(inner);
    }
    free(scope);
}

void schema_add_text(json_t *schema, const char *proto)
{
    block_read(schema, &proto, "", NULL, 0);
}

/* ---- descriptors; the numbers are those of google/protobuf/descriptor.proto ---- */

enum { NAME = 1, FILE_PACKAGE = 2, FILE_MESSAGE = 4, FILE_SERVICE = 6, FILE_SYNTAX = 12 };
enum { MEMBER = 2, MESSAGE_NESTED = 3, MESSAGE_OPTIONS = 7, OPTION_MAP = 7, METHOD_INPUT = 2, METHOD_OUTPUT = 3 };
enum { FIELD_NUMBER = 3, FIELD_LABEL = 4, FIELD_TYPE = 5, FIELD_TYPE_NAME = 6, LABEL_REPEATED = 3 };

static const char *const scalars[] = {"",        "double",   "float",    "int64",  "uint64", "int32", "fixed64",
                                      "fixed32", "bool",     "string",   "",       "",       "bytes", "uint32",
                                      "",        "sfixed32", "sfixed64", "sint32", "sint64"};

static const char *name_read(const struct pb *b, uint32_t field, char out[NAME_SIZE])
{
    size_t length = 0;
    const char *name = (const char *)pb_find(b->data, b->length, field, &length);
    snprintf(out, NAME_SIZE, "%.*s", (int)length, name ?: "");
    return out;
}

static void field_describe(json_t *fields, const struct pb *b)
{
    char name[NAME_SIZE], type[NAME_SIZE];
    const char *scalar = scalars[pb_number(b->data, b->length, FIELD_TYPE) % (sizeof scalars / sizeof *scalars)];
    field_add(fields, pb_number(b->data, b->length, FIELD_NUMBER), name_read(b, NAME, name),
              *scalar ? scalar : name_read(b, FIELD_TYPE_NAME, type),
              pb_number(b->data, b->length, FIELD_LABEL) == LABEL_REPEATED);
}

/* `d` is a message or a service. */
static void definition_describe(json_t *schema, const char *scope, const struct pb *d, unsigned depth)
{
    char name[NAME_SIZE], input[NAME_SIZE], output[NAME_SIZE];
    char *full = xasprintf("%s.%s", scope, name_read(d, NAME, name));
    json_t *fields = json_object();
    for (struct pb b = pb_of(d->data, d->length); depth < TREE_DEPTH_MOST && pb_next(&b);) {
        if (b.field == MEMBER && d->field == FILE_SERVICE)
            method_add(schema, full, name_read(&b, NAME, name), name_read(&b, METHOD_INPUT, input),
                       name_read(&b, METHOD_OUTPUT, output));
        else if (b.field == MEMBER)
            field_describe(fields, &b);
        else if (b.field == MESSAGE_NESTED)
            definition_describe(schema, full, &b, depth + 1);
        else if (b.field == MESSAGE_OPTIONS && pb_number(b.data, b.length, OPTION_MAP))
            json_object_clear(fields);
    }
    definition_add(schema, full, fields);
    free(full);
}

/* Nothing marks the end of a descriptor, but protoc writes its fields in order. */
static void file_describe(json_t *schema, const uint8_t *data, size_t length)
{
    char package[NAME_SIZE] = "";
    struct pb b = pb_of(data, MIN(length, DESCRIPTOR_MOST));
    if (!pb_next(&b) || b.field != NAME)
        return;
    for (uint32_t last = FILE_PACKAGE; last < FILE_SYNTAX && pb_next(&b) && b.text && b.field >= last; last = b.field) {
        if (b.field == FILE_PACKAGE)
            snprintf(package, sizeof package, ".%.*s", (int)b.length, (const char *)b.data);
        else if (b.field == FILE_MESSAGE || b.field == FILE_SERVICE)
            definition_describe(schema, package, &b, 0);
    }
}

static void gzip_describe(json_t *schema, const uint8_t *data, size_t length)
{
    uint8_t *plain = xmalloc(DESCRIPTOR_MOST);
    z_stream z = {.next_in = (Bytef *)data,
                  .avail_in = (uInt)MIN(length, DESCRIPTOR_MOST),
                  .next_out = plain,
                  .avail_out = DESCRIPTOR_MOST};
    if (inflateInit2(&z, 16 + MAX_WBITS) == Z_OK && inflate(&z, Z_FINISH) == Z_STREAM_END)
        file_describe(schema, plain, z.total_out);
    inflateEnd(&z);
    free(plain);
}

void schema_add_embedded(json_t *schema, const uint8_t *data, size_t length)
{
    static const uint8_t gzip[8] = {0x1f, 0x8b, 8};
    const uint8_t *end = data + length;
    for (const uint8_t *p = data; (p = memmem(p, (size_t)(end - p), gzip, sizeof gzip)); p++)
        gzip_describe(schema, p, (size_t)(end - p));

    /* A descriptor begins with the tag and the length of its file's name. */
    for (const uint8_t *p = data; (p = memmem(p, (size_t)(end - p), ".proto", 6));) {
        p += 6;
        for (int size = 6; size < 0x80 && size + 2 <= p - data && isprint(p[-size]); size++) {
            if (p[-size - 1] == size && p[-size - 2] == '\n')
                file_describe(schema, p - size - 2, (size_t)(end - p + size + 2));
        }
    }
}

/* ---- files ---- */

void schema_add_program(json_t *schema, const char *path)
{
    struct stat st;
    const int fd = !stat(path, &st) && S_ISREG(st.st_mode) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0)
        return;
    void *data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (data == MAP_FAILED)
        return;
    schema_add_embedded(schema, data, (size_t)st.st_size);
    munmap(data, (size_t)st.st_size);
}

static char *root_find(const char *directory)
{
    for (const char *end = strchr(directory, '\0'); end && end > directory;
         end = memrchr(directory, '/', (size_t)(end - directory))) {
        char *path = xasprintf("%.*s/.git", (int)(end - directory), directory);
        const bool is_root = !access(path, F_OK);
        free(path);
        if (is_root)
            return xstrndup(directory, (size_t)(end - directory));
    }
    return xstrdup(directory);
}

void schema_add_project(json_t *schema, const char *directory)
{
    static const char *const foreign[] = {".", "node_modules", "site-packages", NULL};
    char *roots[] = {root_find(directory), NULL};
    json_t *compiled = json_object();
    FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_XDEV, NULL);
    FTSENT *f;
    for (size_t count = 0; tree && count < FILES_MOST && (f = fts_read(tree)); count++) {
        if (f->fts_level && text_starts_any(f->fts_name, foreign)) {
            fts_set(tree, f, FTS_SKIP);
        } else if (f->fts_info == FTS_F && text_ends(f->fts_name, ".proto")) {
            char *text = textfile_read(f->fts_path, DRD_EXIT_USAGE, NULL);
            schema_add_text(schema, text ?: "");
            free(text);
        } else if (strstr(f->fts_name, "_pb2.") && text_ends(f->fts_name, ".pyc")) {
            schema_add_program(compiled, f->fts_path);
        }
    }
    json_object_update(schema, compiled); /* The .proto file may be newer than the code that ran. */
    json_decref(compiled);
    if (tree)
        fts_close(tree);
    free(*roots);
}

/* ---- decoding ---- */

static json_t *message_decode(const struct schema_call *call, const char *scope, const char *type, struct pb b,
                              unsigned depth);

/* A name is looked up from the innermost scope outwards. */
static json_t *definition_find(const struct schema_call *call, const char *scope, const char *name,
                               char full[NAME_SIZE])
{
    for (const char *end = *name == '.' ? scope : strchr(scope, '\0'); end;
         end = memrchr(scope, '.', (size_t)(end - scope))) {
        const int length = snprintf(full, NAME_SIZE, "%.*s.%s", (int)(end - scope), scope, name + (*name == '.'));
        json_t *fields = length < NAME_SIZE ? json_object_get(call->schema, full) : NULL;
        if (fields) {
            json_object_set(call->used, full, fields);
            return json_is_object(fields) ? fields : NULL;
        }
    }
    return NULL;
}

/* NULL: the type is no number. */
static json_t *number_decode(const char *type, uint64_t value)
{
    static const char *const plain[] = {"int32",   "int64",    "uint32", "uint64", "fixed32",
                                        "fixed64", "sfixed64", "float",  "double", NULL};
    if (text_is(type, "bool"))
        return json_boolean(value);
    if (text_starts(type, "sint"))
        return json_integer((json_int_t)(value >> 1 ^ -(value & 1)));
    if (text_is(type, "sfixed32"))
        return json_integer((int32_t)value);
    return text_starts_any(type, plain) ? json_integer((json_int_t)value) : NULL;
}

/* A value of an enum becomes a text, since it is no quantity. A message of an unknown type stays bytes. */
static json_t *value_decode(const struct schema_call *call, const char *scope, const char *type, const struct pb *b,
                            unsigned depth)
{
    if (!b->text)
        return number_decode(type, b->value) ?: json_sprintf("#%u", (unsigned)b->value);
    return message_decode(call, scope, type, pb_of(b->data, b->length), depth + 1)
               ?: json_stringn_nocheck((const char *)b->data, b->length);
}

static json_t *message_decode(const struct schema_call *call, const char *scope, const char *type, struct pb b,
                              unsigned depth)
{
    char full[NAME_SIZE], key[TEXT_MAX];
    json_t *fields = depth < TREE_DEPTH_MOST ? definition_find(call, scope, type, full) : NULL;
    json_t *tree = fields ? json_object() : NULL;
    for (void *i = json_object_iter(fields); i; i = json_object_iter_next(fields, i)) {
        const json_t *f = json_object_iter_value(i);
        json_object_set_new(tree, jr_text(f, "name"),
                            jr_bool(f, "is_list") ? json_array() : number_decode(jr_text(f, "type"), 0));
    }
    while (tree && pb_next(&b)) {
        text_number(b.field, key, sizeof key);
        const json_t *f = json_object_get(fields, key);
        json_t *old = json_object_get(tree, jr_text(f, "name"));
        json_t *value = f ? value_decode(call, full, jr_text(f, "type"), &b, depth) : NULL;
        b.bad = b.text && (json_is_integer(old) || json_is_boolean(old));
        if (json_is_array(old))
            json_array_append_new(old, value);
        else
            json_object_set_new(tree, jr_text(f, "name"), value);
    }
    if (b.bad)
        json_decref(tree);
    return b.bad ? NULL : tree;
}

json_t *schema_decode(const struct schema_call *call, const uint8_t *data, size_t length)
{
    char name[NAME_SIZE], full[NAME_SIZE];
    text_copy(call->path, name, sizeof name);
    for (char *slash = name; (slash = strchr(slash, '/'));)
        *slash = '.';
    const json_t *field = json_object_get(definition_find(call, "", name, full), call->is_answer ? "2" : "1");
    /* A message may have the name of its method, so the search begins outside the service. */
    for (int i = 0; i < 2 && strrchr(name, '.'); i++)
        *strrchr(name, '.') = '\0';
    return field ? message_decode(call, name, jr_text(field, "type"), pb_of(data, length), 0) : NULL;
}
