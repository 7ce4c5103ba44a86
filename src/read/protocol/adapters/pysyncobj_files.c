/* Adapter for PySyncObj 0.3, what is replicated and the files: the journal, its .meta with the commit index, and the dump.
 * Sources: journal.py, serializer.py, syncobj.py of 0.3.11.
 *
 * The journal is written through a shared mapping, which no call shows: what is seen of it is its creation, and what it
 * held when a node mapped it at its start. Terms and votes are in no file. Nothing is ever synced. */
#include "protocol/adapters/pysyncobj.h"
#include "protocol/stored.h"
#include "util/alloc.h"
#include "util/bytes.h"
#include "util/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define JOURNAL_MAGIC "PYSYNCOBJ" /* 24 bytes with the NULs behind it; 8 of a version, u32 format, u32 end of the records */
#define JOURNAL_HEADER 40
#define JOURNAL_END 36
#define RECORD 16                 /* u64 index, u64 term; a u32 length stands before and after each record */
#define META_MAX 4096
#define MEMBERS_MAX 1024

enum command_type { COMMAND_REGULAR, COMMAND_NO_OP, COMMAND_MEMBERSHIP, COMMAND_VERSION };

/* --- what is replicated --- */

static const char *command_words(uint8_t type, const struct pickle_value *v, char *out, size_t size)
{
    const struct pickle_value *arguments = pickle_item(v, 1);
    char method[24], text[160];
    pickle_print(type == COMMAND_REGULAR && arguments ? pickle_item(v, 0) : v, method, sizeof method);
    switch (type) {
    case COMMAND_MEMBERSHIP: /* [what, id, node] */
        pickle_print(pickle_item(v, 0), method, sizeof method);
        pickle_print(arguments, text, sizeof text);
        snprintf(out, size, "%s %s", method, text);
        break;
    case COMMAND_VERSION:
        snprintf(out, size, "version %s", method);
        break;
    default: /* the number of the method, or with its arguments (number, arguments), (number, arguments, keywords) */
        pickle_print(arguments, text, sizeof text);
        snprintf(out, size, "#%s%s", method, arguments ? text : "()");
        if (pickle_item(v, 2)) {
            pickle_print(pickle_item(v, 2), text, sizeof text);
            text_appendf(out, size, "%s", text);
        }
    }
    return out;
}

/* One byte says what a command is, the rest is a pickle. Two are the same if their bytes are: nobody pickles them again. */
void pysyncobj_command(struct raft_entry *entry, const uint8_t *command, size_t length)
{
    static const char types[] = {'c', 'n', 'm', 'c'};
    uint8_t type = length ? command[0] : UINT8_MAX;
    char words[256];
    entry_content(entry, type <= COMMAND_VERSION ? types[type] : '?', command, length);
    if (type == COMMAND_NO_OP) {
        snprintf(entry->text, sizeof entry->text, "no-op");
        return;
    }
    struct pickle *p = type <= COMMAND_VERSION ? pickle_read(command + 1, length - 1) : NULL;
    if (p) {
        command_words(type, pickle_root(p), words, sizeof words);
        entry_text(entry->text, sizeof entry->text, words, strlen(words));
    }
    pickle_free(p);
}

bool pysyncobj_entry(struct raft_entry *entry, const struct pickle_value *tuple)
{
    const uint8_t *command;
    size_t length;
    if (!pickle_bytes(pickle_item(tuple, 0), &command, &length) || !pickle_number(pickle_item(tuple, 1), &entry->index) ||
        !pickle_number(pickle_item(tuple, 2), &entry->term))
        return false;
    pysyncobj_command(entry, command, length);
    return true;
}

bool pysyncobj_dump_last(const struct pickle_value *dump, uint64_t *index, uint64_t *term)
{
    const struct pickle_value *last = pickle_item(dump, 1);
    uint64_t i, t;
    if (!dump || dump->kind != PICKLE_TUPLE || !pickle_number(pickle_item(last, 1), &i) ||
        !pickle_number(pickle_item(last, 2), &t))
        return false;
    *index = i;
    *term = t;
    return true;
}

/* --- files --- */

enum file_kind { FILE_JOURNAL, FILE_META, FILE_DUMP };

struct file {
    enum file_kind kind;
    bool begun;
    struct inflated dump;
    uint64_t next; /* of the dump: where its next byte must come */
};

static bool is_journal(const struct flow_write *w)
{
    return w->length >= JOURNAL_HEADER && !memcmp(w->data, JOURNAL_MAGIC, sizeof JOURNAL_MAGIC);
}

/* {'raftCommitIndex': index} */
static bool meta_read(const struct flow_write *w, uint64_t *index)
{
    bool may = w->length >= 2 && w->length <= META_MAX && w->data[0] == 0x80;
    struct pickle *p = may ? pickle_read(w->data, w->length) : NULL;
    bool is = pickle_number(pickle_get(pickle_root(p), "raftCommitIndex"), index);
    pickle_free(p);
    return is;
}

/* A gzip file (RFC 1952) of a pickled tuple of four. Its first piece may show no more than that it is a pickle. */
static bool is_dump(const struct flow_write *w)
{
    if (w->length < 18 || w->data[0] != 0x1f || w->data[1] != 0x8b)
        return false;
    struct inflated i = {.stream = NULL};
    inflated_add(&i, w->data, w->length < META_MAX ? w->length : META_MAX);
    bool is = !i.failed && i.length >= 3 && i.data[0] == 0x80 && i.data[1] >= 2 && i.data[1] <= 5;
    inflated_fini(&i);
    return is;
}

static bool file_kind(const struct flow_write *w, enum file_kind *kind)
{
    uint64_t index;
    if (w->offset)
        return false;
    if (is_journal(w))
        *kind = FILE_JOURNAL;
    else if (meta_read(w, &index))
        *kind = FILE_META;
    else if (is_dump(w))
        *kind = FILE_DUMP;
    else
        return false;
    return true;
}

bool pysyncobj_file_mine(const struct flow_write *w)
{
    enum file_kind kind;
    return file_kind(w, &kind);
}

void *pysyncobj_file_create(void *state, const char *path)
{
    (void)state, (void)path;
    return xcalloc(1, sizeof(struct file));
}

void pysyncobj_file_destroy(void *pointer)
{
    struct file *f = pointer;
    inflated_fini(&f->dump);
    free(f);
}

static void record_fact(struct walk *w, const uint8_t *record, size_t length)
{
    struct raft_fact fact = {.kind = RAFT_FACT_APPEND, .index = le64(record), .term = le64(record + 8)};
    fact.entry.index = fact.index;
    fact.entry.term = fact.term;
    pysyncobj_command(&fact.entry, record + RECORD, length - RECORD);
    walk_file_fact(w, &fact);
}

/* The length of the record at `at`, without its two length fields; 0: there is none. */
static size_t record_length(const uint8_t *data, size_t at, size_t end)
{
    if (at + 8 + RECORD > end)
        return 0;
    const size_t length = le32(data + at);
    return length >= RECORD && length <= end - at - 8 && le32(data + at + 4 + length) == length ? length : 0;
}

/* The whole journal, as it is when it is made or mapped. */
static void journal_facts(struct walk *w, const uint8_t *data, size_t size)
{
    const size_t end = le32(data + JOURNAL_END) < size ? le32(data + JOURNAL_END) : size;
    for (size_t at = JOURNAL_HEADER, length; (length = record_length(data, at, end)); at += length + 8)
        record_fact(w, data + at + 4, length);
}

/* The ids of a set of nodes. In protocol 2 a set is what a call of set() with a list would give. They are sorted, because
 * each process has its own order of a set. */
static void members_fact(struct walk *w, const struct pickle_value *set, uint64_t index)
{
    char ids[MEMBERS_MAX][RAFT_NODE_NAME], text[MEMBERS_MAX * RAFT_NODE_NAME] = "";
    const char *sorted[MEMBERS_MAX];
    size_t count = 0, used = 0;
    if (set && set->kind == PICKLE_OBJECT)
        set = pickle_item(pickle_item(set, 1), 0);
    for (; count < MEMBERS_MAX && pickle_item(set, count); count++) {
        const uint8_t *id;
        size_t length;
        bool has = pickle_bytes(pickle_get(pickle_item(pickle_item(set, count), 2), "_id"), &id, &length);
        if (!has || length >= RAFT_NODE_NAME || memchr(id, '\0', length))
            return; /* half a configuration is none */
        snprintf(ids[count], sizeof ids[count], "%.*s", (int)length, (const char *)id);
        sorted[count] = ids[count];
    }
    qsort(sorted, count, sizeof *sorted, text_order);
    for (size_t i = 0; i < count; i++)
        used += (size_t)snprintf(text + used, sizeof text - used, "%s%s", i ? " " : "", sorted[i]);
    struct raft_fact fact = {.kind = RAFT_FACT_CONFIGURATION, .index = index, .text = text};
    if (used)
        walk_file_fact(w, &fact);
}

/* Returns true if the dump is complete with these bytes, and was understood. */
static bool dump_write(struct walk *w, struct file *f, const struct flow_write *write)
{
    if (!write->offset) {
        inflated_fini(&f->dump);
        f->next = 0;
    }
    if (write->offset != f->next || f->dump.done)
        return false;
    inflated_add(&f->dump, write->data, write->length);
    f->next += write->length;
    struct pickle *p = f->dump.done ? pickle_read(f->dump.data, f->dump.length) : NULL;
    struct raft_fact fact = {.kind = RAFT_FACT_SNAPSHOT};
    const bool is_understood = pysyncobj_dump_last(pickle_root(p), &fact.index, &fact.term);
    if (is_understood) {
        walk_file_fact(w, &fact);
        members_fact(w, pickle_item(pickle_root(p), 3), fact.index);
    }
    pickle_free(p);
    return is_understood;
}

void pysyncobj_file_write(void *state, struct walk *w, void *pointer, const struct flow_write *write)
{
    struct file *f = pointer;
    struct raft_fact commit = {.kind = RAFT_FACT_COMMIT};
    (void)state;
    if (!write->offset)
        f->begun = file_kind(write, &f->kind); /* also when it is written anew */
    if (!f->begun)
        return;
    if (f->kind == FILE_DUMP)
        dump_write(w, f, write);
    else if (f->kind == FILE_JOURNAL && !write->offset)
        journal_facts(w, write->data, write->length);
    else if (f->kind == FILE_META && !write->offset && meta_read(write, &commit.index))
        walk_file_fact(w, &commit);
}

/* --- files that nobody recorded --- */

struct journal {
    struct walk *walk;
    struct stored_file *file;
    size_t end;
    uint64_t last; /* index */
};

/* Records have no checksum, but their indexes are consecutive. */
static enum stored_damage record_check(void *context, size_t offset, size_t *length)
{
    const struct journal *j = context;
    const uint8_t *data = j->file->data;
    if (offset + 4 <= j->end) /* Checking a length reads the end of its record. */
        j->file->touch(j->file->context, offset + le32(data + offset), 0);
    const size_t size = record_length(data, offset, j->end);
    if (!size)
        return STORED_MALFORMED;

    *length = size + 8;
    const size_t next = offset + size + 8;
    const uint64_t index = le64(data + offset + 4);
    if (record_length(data, next, j->end) && le64(data + next + 4) == index + 1)
        return STORED_SOUND;
    const bool is_only = offset == JOURNAL_HEADER && !record_length(data, next, j->end);
    return is_only || index == j->last + 1 ? STORED_SOUND : STORED_MALFORMED;
}

static void record_take(void *context, size_t offset, size_t length)
{
    struct journal *j = context;
    j->last = le64(j->file->data + offset + 4);
    record_fact(j->walk, j->file->data + offset + 4, length - 8);
}

static void stored_journal(void *state, struct walk *w, struct stored_file *f)
{
    (void)state;
    const size_t stated = f->size >= JOURNAL_HEADER ? le32(f->data + JOURNAL_END) : JOURNAL_HEADER;
    struct journal j = {.walk = w, .file = f, .end = stated < f->size ? stated : f->size};
    const struct stored_records records = {&j, 1, record_check, record_take};
    const struct stored_tail tail = stored_records_read(f, JOURNAL_HEADER, j.end, &records);
    if (stated > f->size)
        stored_report(f, tail.damage ? tail.offset : f->size, STORED_CUT);
    else if (stated < JOURNAL_HEADER)
        stored_report(f, JOURNAL_END, STORED_MALFORMED);
    else
        stored_report(f, tail.offset, tail.damage);
}

static void stored_meta(void *state, struct walk *w, struct stored_file *f)
{
    struct raft_fact commit = {.kind = RAFT_FACT_COMMIT};
    (void)state;
    if (meta_read(&(struct flow_write){.data = f->data, .length = f->size}, &commit.index))
        walk_file_fact(w, &commit);
    else
        stored_report(f, 0, STORED_MALFORMED);
}

static void stored_dump(void *state, struct walk *w, struct stored_file *f)
{
    struct file dump = {.kind = FILE_DUMP};
    bool is_understood = false;
    (void)state;
    const bool is_gzip = f->size < 2 || (f->data[0] == 0x1f && f->data[1] == 0x8b);
    for (size_t at = 0; is_gzip && at < f->size && !dump.dump.done && !dump.dump.failed; at += STORED_PIECE) {
        const size_t piece = f->size - at < STORED_PIECE ? f->size - at : STORED_PIECE;
        f->touch(f->context, at, piece);
        is_understood = dump_write(w, &dump, &(struct flow_write){.offset = at, .data = f->data + at, .length = piece});
    }

    const bool is_too_large = dump.dump.length >= INFLATED_MOST;
    if (!is_gzip || is_too_large || (dump.dump.done && !is_understood))
        stored_report(f, 0, STORED_UNREAD);
    else if (!dump.dump.done)
        stored_report(f, dump.dump.failed ? 0 : f->size, dump.dump.failed ? STORED_CHECKSUM : STORED_CUT);
    inflated_fini(&dump.dump);
}

/* The program chooses both names. Nodes that share a directory mostly have NAME.journal and NAME.dump. */
static bool is_own_dump(const struct stored_file *f, const char *anchor, bool is_only)
{
    const char *journal = text_base_name(anchor), *name = text_base_name(f->path);
    const char *word = strstr(journal, "journal");
    const size_t before = word ? (size_t)(word - journal) : 0;
    const bool has_its_name = word && !strncmp(name, journal, before) && !strncmp(name + before, "dump", 4) &&
                              !strcmp(name + before + 4, word + strlen("journal"));
    if (has_its_name)
        return true;
    return is_only && !stored_is_named(f, "*.tmp") && is_dump(&(struct flow_write){.data = f->data, .length = f->size});
}

static bool is_stored_journal(const struct stored_file *f)
{
    return f->size >= sizeof JOURNAL_MAGIC && !memcmp(f->data, JOURNAL_MAGIC, sizeof JOURNAL_MAGIC);
}

static const struct stored_part parts[] = {
    {"@.meta", STORED_STATE, stored_meta, NULL},
    {"*", STORED_SNAPSHOT, stored_dump, is_own_dump},
    {"@", STORED_LOG, stored_journal, NULL},
    {0},
};

const struct stored_format stored_pysyncobj = {
    .system = "PySyncObj",
    .adapter = &adapter_pysyncobj,
    .is_anchor = is_stored_journal,
    .parts = parts,
};
