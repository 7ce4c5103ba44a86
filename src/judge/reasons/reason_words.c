/* Reasons as sentences and as JSON. reasons.def has the words and their syntax. */
#include <assert.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "reasons/incident_words.h"
#include "reasons/reason.h"
#include "util/alloc.h"
#include "util/text.h"

#define UUID_LENGTH 36
#define UUID_FIRST_GROUP 8
#define KIND_LONGEST 32

static const struct {
    const char *name, *words;
} kinds[REASON_KINDS] = {
#define REASON(name, shape, silent, words) {#name, words},
#include "reasons/reasons.def"
#undef REASON
};

enum form {
    FORM_NODE,
    FORM_NODES,
    FORM_TEXT,
    FORM_FILE,
    FORM_PATH,
    FORM_ID,
    FORM_NUMBER, /* this and the later forms are of a uint64_t */
    FORM_TIMES,
    FORM_SIZE,
    FORM_DURATION,
    FORM_MOMENT,
    FORM_ERROR,
    FORM_SIGNAL,
};

#define FIELD(member) offsetof(struct reason, member)

static const struct field {
    const char *name;
    size_t offset;
    enum form form;
    const char *key; /* in JSON; NULL: another row has the same member */
} fields[] = {
    {"node", FIELD(node), FORM_NODE, "node"},
    {"peer", FIELD(peer), FORM_NODE, "peer"},
    {"nodes", FIELD(nodes), FORM_NODES, "nodes"},
    {"text", FIELD(text), FORM_TEXT, "text"},
    {"file", FIELD(text), FORM_FILE, NULL},
    {"path", FIELD(text), FORM_PATH, NULL},
    {"id", FIELD(text), FORM_ID, NULL},
    {"detail", FIELD(detail), FORM_TEXT, "detail"},
    {"other_id", FIELD(detail), FORM_ID, NULL},
    {"call", FIELD(call), FORM_TEXT, "call"},
    {"from", FIELD(from), FORM_MOMENT, "from_ns"},
    {"until", FIELD(until), FORM_MOMENT, "to_ns"},
    {"duration", FIELD(duration), FORM_DURATION, "duration_ns"},
    {"count", FIELD(count), FORM_NUMBER, "count"},
    {"times", FIELD(count), FORM_TIMES, NULL},
    {"total", FIELD(total), FORM_NUMBER, "total"},
    {"size", FIELD(total), FORM_SIZE, NULL},
    {"seen", FIELD(seen), FORM_NUMBER, "seen"},
    {"majority", FIELD(majority), FORM_NUMBER, "majority"},
    {"status", FIELD(status), FORM_NUMBER, "status"},
    {"term", FIELD(term), FORM_NUMBER, "term"},
    {"other_term", FIELD(other_term), FORM_NUMBER, "other_term"},
    {"index", FIELD(index), FORM_NUMBER, "index"},
    {"other_index", FIELD(other_index), FORM_NUMBER, "other_index"},
    {"error", FIELD(error), FORM_ERROR, "error"},
    {"signal", FIELD(signal), FORM_SIGNAL, "signal"},
};
#define FIELDS (sizeof fields / sizeof *fields)

/* `placeholder` follows a '{'. */
static const struct field *field_find(const char *placeholder)
{
    const size_t length = strcspn(placeholder, ":}");
    size_t i = 0;
    while (i + 1 < FIELDS && (strlen(fields[i].name) != length || strncmp(fields[i].name, placeholder, length) != 0))
        i++;
    assert(!strncmp(fields[i].name, placeholder, length));
    return &fields[i];
}

static const char *text_of(const struct reason *r, const struct field *f)
{
    const char *text;
    memcpy((void *)&text, (const char *)r + f->offset, sizeof text);
    return text;
}

static uint64_t number_of(const struct reason *r, const struct field *f)
{
    uint64_t number;
    memcpy(&number, (const char *)r + f->offset, sizeof number);
    return number;
}

static bool is_known(const struct reason *r, const struct field *f)
{
    return f->form < FORM_NUMBER ? text_of(r, f) != NULL : number_of(r, f) != 0;
}

static uint64_t since_begin(const struct reasons *all, uint64_t time)
{
    return time > all->begin ? time - all->begin : 0;
}

static const char *error_name(uint64_t error)
{
    const char *name = strerrorname_np((int)error);
    return name ? name : "an unknown error";
}

const char *reason_duration_text(uint64_t ns, char out[REASON_WORD])
{
    if (ns < 1000000000)
        snprintf(out, REASON_WORD, "%.0f ms", (double)ns / 1e6);
    else
        snprintf(out, REASON_WORD, "%.1f s", (double)ns / 1e9);
    return out;
}

/* ---- text ---- */

/* A node inside a test program, "raft.test#1/127.0.0.1:7001", is called by its address alone. */
static void put_node(const char *name, size_t length, FILE *out)
{
    const char *slash = memchr(name, '/', length);
    const size_t skipped =
        slash && memchr(slash, ':', length - (size_t)(slash - name)) ? (size_t)(slash + 1 - name) : 0;
    fwrite(name + skipped, 1, length - skipped, out);
}

static bool is_one_name(const char *names)
{
    return strchr(names, '\n') == strrchr(names, '\n');
}

static void put_nodes(const char *names, FILE *out)
{
    for (const char *name = names; *name; name = strchr(name, '\n') + 1) {
        if (name != names)
            fputs(is_one_name(name) ? " and " : ", ", out);
        put_node(name, strcspn(name, "\n"), out);
    }
}

/* `choice` is "one/many}". */
static void put_choice(const char *choice, bool is_one, FILE *out)
{
    const char *word = is_one ? choice : strchr(choice, '/') + 1;
    fwrite(word, 1, strcspn(word, "/}"), out);
}

static void put_text(const char *text, enum form form, const char *choice, FILE *out)
{
    char path[INCIDENT_TEXT + 4];
    const bool is_uuid = strlen(text) == UUID_LENGTH && strchr(text, '-') == text + UUID_FIRST_GROUP;
    if (form == FORM_NODE)
        put_node(text, strlen(text), out);
    else if (form == FORM_NODES && choice)
        put_choice(choice, is_one_name(text), out);
    else if (form == FORM_NODES)
        put_nodes(text, out);
    else if (form == FORM_FILE && strchr(text_base_name(text), '.')) /* "db" or "vault" needs its directory. */
        fputs(text_base_name(text), out);
    else if (form == FORM_FILE || form == FORM_PATH)
        fputs(incident_path(text, path, sizeof path), out);
    else
        fwrite(text, 1, form == FORM_ID && is_uuid ? UUID_FIRST_GROUP : strlen(text), out);
}

static void put_number(const struct reasons *all, uint64_t number, enum form form, const char *choice, FILE *out)
{
    char word[REASON_WORD];
    switch (form) {
    case FORM_DURATION: fputs(reason_duration_text(number, word), out); return;
    case FORM_SIZE: fputs(text_size(number, word, sizeof word), out); return;
    case FORM_MOMENT: fputs(reason_duration_text(since_begin(all, number), word), out); return;
    case FORM_ERROR: fputs(error_name(number), out); return;
    case FORM_SIGNAL: fputs(text_signal((int)number, word, sizeof word), out); return;
    default: break;
    }

    if (form == FORM_TIMES && number == 1) {
        fputs("once", out);
    } else if (form == FORM_TIMES || choice) {
        fprintf(out, "%s ", text_count(number, word, sizeof word));
        put_choice(choice ? choice : "time/times}", number == 1, out);
    } else {
        fprintf(out, "%" PRIu64, number);
    }
}

/* Writes the words up to the next '[', '|' or ']', and returns that place. */
static const char *put_part(const struct reasons *all, const struct reason *r, const char *words, FILE *out)
{
    for (; *words && !strchr("[|]", *words); words++) {
        if (*words != '{') {
            fputc(*words, out);
            continue;
        }
        const struct field *f = field_find(words + 1);
        const char *colon = words + 1 + strlen(f->name);
        const char *choice = *colon == ':' ? colon + 1 : NULL;
        if (f->form >= FORM_NUMBER)
            put_number(all, number_of(r, f), f->form, choice, out);
        else if (is_known(r, f))
            put_text(text_of(r, f), f->form, choice, out);
        words = strchr(words, '}');
    }
    return words;
}

static bool is_part_known(const struct reason *r, const char *words)
{
    for (; !strchr("|]", *words); words++) {
        if (*words == '{' && !is_known(r, field_find(words + 1)))
            return false;
    }
    return true;
}

static void put_reason(const struct reasons *all, const struct reason *r, FILE *out)
{
    for (const char *words = put_part(all, r, kinds[r->kind].words, out); *words;) {
        while (*words != ']' && !is_part_known(r, words + 1))
            words += 1 + strcspn(words + 1, "|]");
        if (*words != ']')
            put_part(all, r, words + 1, out);
        words = put_part(all, r, strchr(words, ']') + 1, out);
    }
}

bool reasons_next_line(const struct reasons *all, struct reason_line *line)
{
    size_t i = line->end;
    while (i < all->count && (all->item[i].is_hidden || all->item[i].continues))
        i++;
    if (i == all->count)
        return false;

    char *text = NULL;
    size_t length = 0;
    FILE *out = xopen_memstream(&text, &length);
    line->first = i;
    line->event = all->item[i].event;
    for (; i < all->count && (i == line->first || all->item[i].continues); i++) {
        if (all->item[i].is_hidden)
            continue;
        if (i > line->first && !strchr(",:", *kinds[all->item[i].kind].words))
            fputs(". ", out);
        fputs(all->item[i].is_likely ? "likely: " : "", out);
        put_reason(all, &all->item[i], out);
    }
    fputc('.', out);
    fclose(out);

    line->end = i;
    text_copy(text, line->text, sizeof line->text);
    free(text);
    return true;
}

char *reasons_first_line(const struct reasons *all, char *out, size_t size)
{
    struct reason_line line = {0};
    reasons_next_line(all, &line);
    text_copy(line.text, out, size);
    return out;
}

/* ---- JSON ---- */

static void json_field(const struct reasons *all, const struct reason *r, const struct field *f, struct json_writer *j)
{
    char word[REASON_WORD];
    jw_key(j, f->key);
    switch (f->form) {
    case FORM_NODES:
        jw_array(j);
        for (const char *name = r->nodes; *name; name = strchr(name, '\n') + 1)
            jw_bytes(j, name, strcspn(name, "\n"));
        jw_end(j);
        break;
    case FORM_NODE:
    case FORM_TEXT: jw_string(j, text_of(r, f)); break;
    case FORM_MOMENT: jw_uint(j, since_begin(all, number_of(r, f))); break;
    case FORM_ERROR: jw_string(j, error_name(r->error)); break;
    case FORM_SIGNAL: jw_string(j, text_signal((int)r->signal, word, sizeof word)); break;
    default: jw_uint(j, number_of(r, f)); break;
    }
}

static void json_reason(const struct reasons *all, size_t index, struct json_writer *j)
{
    const struct reason *r = &all->item[index];
    char kind[KIND_LONGEST];
    text_copy(kinds[r->kind].name, kind, sizeof kind);
    for (char *p = kind; *p; p++)
        *p = (char)tolower((unsigned char)*p);

    jw_object(j);
    jw_put_uint(j, "id", index + 1);
    jw_put_string(j, "kind", kind);
    jw_put_known(j, "explains", r->explains);
    if (r->is_likely)
        jw_put_bool(j, "likely", true);
    for (const struct field *f = fields; f < fields + FIELDS; f++) {
        if (f->key && is_known(r, f))
            json_field(all, r, f, j);
    }
    jw_end(j);
}

void reasons_json(const struct reasons *all, enum claim_evidence evidence, struct json_writer *j)
{
    jw_array(j);
    for (struct reason_line line = {0}; reasons_next_line(all, &line);) {
        jw_object(j);
        jw_put_string(j, "text", line.text);
        jw_put_text(j, "event", line.event);
        jw_put_string(j, "evidence", claim_evidence_id(evidence));
        jw_put_array(j, "reasons");
        for (size_t i = line.first; i < line.end; i++) {
            if (!all->item[i].is_hidden)
                json_reason(all, i, j);
        }
        jw_end(j);
        jw_end(j);
    }
    jw_end(j);
}
