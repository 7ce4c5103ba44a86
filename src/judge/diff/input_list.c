#include "diff/input_list.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>

#include <xxhash.h>

#include "flow/flow_lookup.h"
#include "replay/manifest.h"
#include "store/connection.h"
#include "trace/numbers.h"
#include "util/alloc.h"
#include "util/text.h"

#define TEXT_MOST (1u << 18) /* bytes of one input */
#define TEXTS_MOST (1u << 24)
#define ANSWER_MOST 2048
#define ALLOCATOR_KEY 8 /* libc draws this many bytes for malloc and mkstemp. They are no input of the program. */
#define RANDOM_DEVICE UINT64_MAX /* A descriptor's tag in the flow is this, or the index of its input + 1. */

struct reader_process {
    size_t inputs_at_effect; /* The run had this many inputs when the process last affected others. */
    uint64_t unnamed_socket; /* the id in the flow of its socket that is bound to port 0; 0: none */
    uint64_t listener;       /* the id of its open listening socket; 0: none */
    bool has_accepted;
    char line[128]; /* the unfinished line of its output */
};

struct reader {
    struct input_list *list;
    const struct inputs_run *run;
    struct noise_run *noise;
    struct secrets *secrets;
    struct flow *flow;            /* It has seen the event already. */
    struct reader_process *state; /* by index in run->process */
    const struct trace_event *event;
    const struct store_process *process; /* of the event */
    struct reader_process *own;
    size_t of_type[INPUT_TYPES], text_bytes;
    struct map seen;      /* inputs that the list has */
    struct map inherited; /* the command's own variables */
    struct map created;   /* base names of what the run created or wrote */
    struct map data;      /* those that a server wrote */
    bool has_started;
};

static bool is_server(const struct reader *r, const struct store_process *p)
{
    const struct reader_process *state = &r->state[p - r->run->run->process];
    return !store_process_is_helper(p) || state->listener || state->has_accepted;
}

/* The number in "curl#17" is left out: it depends on how often a test polled. */
static uint64_t owner_of(const struct reader *r)
{
    const struct store_process *p = r->process;
    if (r->noise->build &&
        text_is(text_base_name(p->exe), text_base_name(r->noise->build))) /* The other build may have another name. */
        return 1 + (store_process_is_helper(p) ? 0 : map_text_key(p->node));
    return map_key(p->node, strcspn(p->node, "#")) + 3 * map_text_key(text_base_name(p->exe));
}

static struct input *add(struct reader *r, enum input_type type, uint64_t owner, const char *name)
{
    r->list->is_cut |= r->of_type[type] == INPUTS_MOST;
    if (r->of_type[type] == INPUTS_MOST)
        return NULL;
    r->of_type[type]++;
    struct input *in = ARRAY_ADD(r->list->input, r->list->count);
    *in = (struct input){.type = type, .process = r->process, .sequence = r->event->sequence, .owner = owner};
    in->name = xstrdup(name);
    in->text = xstrdup("");
    return in;
}

static void extend(struct reader *r, struct input *in, const void *data, size_t length)
{
    const size_t most = in->type == INPUT_ANSWER ? ANSWER_MOST : TEXT_MOST;
    size_t kept = length < most - in->length ? length : most - in->length;
    if (in->tail_length || r->text_bytes + kept > TEXTS_MOST)
        kept = 0;
    in->text = xrealloc(in->text, in->length + kept + 1);
    memcpy(in->text + in->length, data, kept);
    in->length += kept;
    in->text[in->length] = '\0';
    r->text_bytes += kept;

    for (size_t i = kept; i < length; i++) /* byte by byte, since each run may cut its reads differently */
        in->tail = (in->tail ^ ((const uint8_t *)data)[i]) * 1099511628211u + 1;
    in->tail_length += length - kept;
}

static bool is_new(struct reader *r, enum input_type type, uint64_t owner, const char *text)
{
    return set_add(&r->seen, XXH3_64bits_withSeed(text, strlen(text), owner + type));
}

static void add_once(struct reader *r, enum input_type type, uint64_t owner, const char *name, const char *text)
{
    struct input *in = is_new(r, type, owner, text) ? add(r, type, owner, name) : NULL;
    if (in)
        extend(r, in, text, strlen(text));
}

/* ---- the start of a program ---- */

static void see_variable(struct reader *r, const char *text)
{
    if (map_get(&r->inherited, map_text_key(text)))
        return;
    if (!r->has_started)
        set_add(&r->inherited, map_text_key(text));
    secrets_see(r->secrets, text);

    char *name = xstrndup(text, strcspn(text, "="));
    char *given = noise_variable_as_given(text);
    if (given && !noise_is_variable(name))
        add_once(r, INPUT_VARIABLE, r->has_started ? owner_of(r) : 0, name, given);
    free(given);
    free(name);
}

static void see_start(struct reader *r)
{
    const struct store_process *parent =
        store_process_find(r->run->run->process, r->run->run->processes, r->process->parent);
    if (parent)
        r->state[parent - r->run->run->process].inputs_at_effect = r->list->count;
    struct manifest start;
    if (r->process->forked || !manifest_parse(&start, r->event->raw.data, r->event->raw.length, NULL))
        return;

    char *arguments = NULL;
    size_t size = 0;
    FILE *out = xopen_memstream(&arguments, &size);
    for (char **word = start.argv; *word; word++)
        fprintf(out, "%s\n", *word);
    fclose(out);
    set_add(&r->list->owners, owner_of(r));
    add_once(r, INPUT_COMMAND, owner_of(r), "", arguments);
    free(arguments);

    for (char **word = start.env; *word; word++)
        see_variable(r, *word);
    if (!r->has_started) {
        struct unpack u;
        r->noise->directory = xstrdup(start.cwd);
        if (trace_map_find(r->event->field_bytes[0], "realtime", &u) && u.type == UNPACK_INT)
            r->noise->began = (uint64_t)u.value / 1000000000;
    }
    r->has_started = true;
    manifest_fini(&start);
}

/* ---- files ---- */

/* Libraries, caches and the kernel's files are no inputs of a test. */
static bool is_machine_file(const struct reader *r, const char *path)
{
    if (r->noise->build && (text_ends(path, ".class") || text_ends(path, ".jar"))) /* They are the build. */
        return true;
    static const char *const patterns[] = {"/proc/*",         "/sys/*",      "/dev/*",         "/run/*",
                                           "/lib*",           "/usr/lib*",   "/usr/share/*",   "/etc/ld.so*",
                                           "*.pyc",           "*.so",        "*.so.[0-9]*",    "*.drd",
                                           "*.drd/*",         "*.git/*",     "*.cache/*",      "*__pycache__*",
                                           "*.pytest_cache*", "*/go-build*", "*/go/telemetry*"};
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++) {
        if (!fnmatch(patterns[i], path, 0))
            return true;
    }
    return false;
}

/* False: the event has no such path. */
static bool path_of(const struct reader *r, int argument, char out[PATH_MAX])
{
    const struct trace_bytes *path = &r->event->input[argument];
    if (!path->data || !path->length || path->length >= PATH_MAX)
        return false;
    size_t length = strnlen((const char *)path->data, path->length);
    while (length > 1 && path->data[length - 1] == '/')
        length--;
    memcpy(out, path->data, length);
    out[length] = '\0';
    return length > 0;
}

/* `is_exclusive`: created as mkstemp(3) and mkdtemp(3) do it. */
static void see_creation(struct reader *r, int argument, bool is_exclusive)
{
    char path[PATH_MAX];
    if (r->event->result < 0 || !path_of(r, argument, path))
        return;
    const char *name = text_base_name(path);
    set_add(&r->created, map_text_key(name));
    if (is_server(r, r->process))
        set_add(&r->data, map_text_key(name));
    if (strlen(name) >= 6 && (is_exclusive || strpbrk(name, "0123456789")))
        set_add(&r->noise->names, map_text_key(name));
}

static void see_lookup(struct reader *r, int argument)
{
    char path[PATH_MAX];
    const int64_t result = r->event->result;
    if ((result < 0 && result != -ENOENT) || !path_of(r, argument, path) || !is_new(r, INPUT_LOOKUP, 0, path))
        return;
    if (is_machine_file(r, path) || map_get(&r->created, map_text_key(text_base_name(path))))
        return;
    struct input *in = add(r, INPUT_LOOKUP, 0, path);
    if (in)
        in->is_missing = result < 0;
}

static void see_removal(struct reader *r, int argument)
{
    char path[PATH_MAX];
    if (is_server(r, r->process) || !path_of(r, argument, path))
        return;
    /* The lookup comes directly before the removal. Other processes may add a few inputs between the two. */
    for (size_t i = r->list->count; i > 0 && r->list->count - i < 64; i--) {
        struct input *in = &r->list->input[i - 1];
        if (in->type == INPUT_LOOKUP && in->process == r->process && !strcmp(in->name, path))
            in->is_removed = true;
    }
}

static void see_open(struct reader *r, int argument)
{
    char path[PATH_MAX];
    const int64_t flags = r->event->argument[argument + 1], descriptor = r->event->result;
    if ((flags & O_ACCMODE) != O_RDONLY || flags & O_CREAT) {
        see_creation(r, argument, flags & O_EXCL);
        return;
    }
    see_lookup(r, argument);
    if (descriptor < 0 || flags & O_DIRECTORY || !path_of(r, argument, path))
        return;
    if (!strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random"))
        flow_tag(r->flow, r->process->number, descriptor, RANDOM_DEVICE);

    const uint64_t name = map_text_key(text_base_name(path));
    const bool is_generated = map_get(&r->created, name);
    const uint64_t owner = is_generated ? owner_of(r) : 0;
    if (is_machine_file(r, path) || map_get(&r->data, name) || map_get(&r->seen, map_text_key(path) + owner))
        return;
    struct input *in = add(r, INPUT_FILE, owner, path);
    if (!in)
        return;
    in->is_generated = is_generated;
    flow_tag(r->flow, r->process->number, descriptor, r->list->count);
}

static void see_random(struct reader *r, enum input_randomness source, const void *data, size_t length)
{
    if (!r->list->random[source].process) {
        r->list->random[source].process = r->process;
        r->list->random[source].sequence = r->event->sequence;
    }
    r->list->random[source].digest += XXH3_64bits(data, length);
}

/* Only bytes that continue the text are added: a shell seeks back and reads its script again. */
static void see_read(struct reader *r, bool has_offset)
{
    const struct trace_bytes data = r->event->output[1];
    const struct flow_target source = flow_lookup(r->flow, r->process->number, r->event->argument[0]);
    if (!source.tag || r->event->result < 0)
        return;
    if (source.tag == RANDOM_DEVICE) {
        see_random(r, RANDOM_BYTES, data.data, data.length);
        return;
    }

    struct input *in = &r->list->input[source.tag - 1];
    const uint64_t known = in->length + in->tail_length;
    uint64_t offset = source.file ? source.offset - (uint64_t)r->event->result : known;
    if (has_offset)
        offset = (uint64_t)r->event->argument[3];
    if (offset > known)
        return;
    if (offset + data.length > known)
        extend(r, in, data.data + (known - offset), offset + data.length - known);
    if (in->type == INPUT_FILE && !r->event->result) {
        in->is_whole = true;
        set_add(&r->seen, map_text_key(in->name) + in->owner);
    }
}

/* ---- sockets and output ---- */

static unsigned port_of(struct trace_bytes address, bool *is_internet)
{
    uint8_t key[18];
    *is_internet = address.data && connection_address(address, key);
    return *is_internet ? (unsigned)address.data[2] << 8 | address.data[3] : 0;
}

/* The id of what the call's first argument refers to; 0: unknown. */
static uint64_t target_id(const struct reader *r)
{
    return flow_lookup(r->flow, r->event->process, r->event->argument[0]).id;
}

static void see_bind(struct reader *r)
{
    const struct trace_bytes address = r->event->input[1];
    bool is_internet;
    const unsigned port = port_of(address, &is_internet);
    if (port) {
        set_add(&r->noise->chosen_ports, port);
    } else if (is_internet) {
        r->own->unnamed_socket = target_id(r);
    } else if (address.data && address.length > 2) { /* A Unix socket is a file that the run creates. */
        char *path = xstrndup((const char *)address.data + 2, address.length - 2);
        set_add(&r->created, map_text_key(text_base_name(path)));
        free(path);
    }
}

static void see_socket_name(struct reader *r)
{
    bool is_internet;
    if (r->own->unnamed_socket && r->own->unnamed_socket == target_id(r))
        set_add(&r->noise->assigned_ports, port_of(r->event->output[1], &is_internet));
}

/* A test listens for a moment to find a free port. The flow must not have seen the close yet. */
static void see_close(struct reader *r)
{
    if (r->own->listener == target_id(r) && !flow_has_copy(r->flow, r->event, r->event->argument[0]))
        r->own->listener = 0;
}

static void see_receive(struct reader *r)
{
    const int64_t descriptor = r->event->argument[0];
    const struct flow_target source = flow_lookup(r->flow, r->process->number, descriptor);
    const bool is_first = r->event->result > 0 && source.is_known && !source.tag;
    if (is_first && add(r, INPUT_ANSWER, owner_of(r), ""))
        flow_tag(r->flow, r->process->number, descriptor, r->list->count);
    see_read(r, false);
}

/* Many test runners print a line such as "Random Seed: 1766484672" or "seed=17". */
static void see_line(struct reader *r, const char *line)
{
    const char *word = strcasestr(line, "seed");
    if (!word)
        return;
    const char *number = word + 4 + strspn(word + 4, " =:#'\"");
    if (number == word + 4 || !isdigit((unsigned char)*number))
        return;
    const size_t digits = strspn(number, "0123456789abcdefx");
    if (number[digits] == '.' && isdigit((unsigned char)number[digits + 1])) /* the address of a seed node */
        return;
    char *seed = xstrndup(number, digits);
    add_once(r, INPUT_SEED, owner_of(r), "", seed);
    free(seed);
}

static void see_output(struct reader *r)
{
    const struct trace_bytes data = r->event->input[1];
    char *line = r->own->line;
    size_t used = strlen(line);
    if (!data.data || !flow_output(r->flow, r->process->number, r->event->argument[0]))
        return;
    for (size_t i = 0; i < data.length; i++) {
        if (data.data[i] == '\n') {
            line[used] = '\0';
            see_line(r, line);
            used = 0;
            continue;
        }
        if (used == sizeof r->own->line - 1) { /* Of a long line, the second half of the buffer is kept. */
            memmove(line, line + used / 2, used - used / 2);
            used -= used / 2;
        }
        line[used++] = (char)data.data[i];
    }
    line[used] = '\0';
}

static void see_getrandom(struct reader *r)
{
    /* CPython seeds its hashes without blocking. A program that asks for itself waits. */
    const bool is_runtime = r->event->argument[2] & GRND_NONBLOCK;
    const struct trace_bytes data = r->event->output[0];
    if (!is_runtime || data.length > ALLOCATOR_KEY)
        see_random(r, is_runtime ? RANDOM_RUNTIME : RANDOM_BYTES, data.data, data.length);
}

/* ---- all events ---- */

static bool affects_others(int call)
{
    return call == SYS_write || call == SYS_writev || call == SYS_pwrite64 || call == SYS_sendto ||
           call == SYS_sendmsg || call == SYS_listen || call == SYS_connect || call == SYS_kill ||
           call == SYS_exit_group;
}

static void see_call(struct reader *r)
{
    const struct trace_event *event = r->event;
    switch (event->call) {
    case SYS_open: see_open(r, 0); break;
    case SYS_openat: see_open(r, 1); break;
    case SYS_stat:
    case SYS_lstat:
    case SYS_access: see_lookup(r, 0); break;
    case SYS_newfstatat:
    case SYS_statx:
    case SYS_faccessat:
    case SYS_faccessat2: see_lookup(r, 1); break;
    case SYS_mkdir: see_creation(r, 0, event->argument[1] == S_IRWXU); break;
    case SYS_mkdirat: see_creation(r, 1, event->argument[2] == S_IRWXU); break;
    case SYS_creat:
    case SYS_mknod: see_creation(r, 0, false); break;
    case SYS_rename:
    case SYS_link:
    case SYS_symlink:
    case SYS_mknodat: see_creation(r, 1, false); break;
    case SYS_symlinkat: see_creation(r, 2, false); break;
    case SYS_renameat:
    case SYS_renameat2:
    case SYS_linkat: see_creation(r, 3, false); break;
    case SYS_unlink:
    case SYS_rmdir: see_removal(r, 0); break;
    case SYS_unlinkat: see_removal(r, 1); break;
    case SYS_sendto: flow_tag(r->flow, event->process, event->argument[0], 0); break;
    case SYS_read: see_read(r, false); break;
    case SYS_pread64: see_read(r, true); break;
    case SYS_bind: see_bind(r); break;
    case SYS_listen: r->own->listener = target_id(r); break;
    case SYS_accept:
    case SYS_accept4: r->own->has_accepted = true; break;
    case SYS_getsockname: see_socket_name(r); break;
    case SYS_recvfrom: see_receive(r); break;
    case SYS_getrandom: see_getrandom(r); break;
    default: break;
    }
}

static void see(struct reader *r, const struct trace_event *event)
{
    r->event = event;
    r->process = store_process_find(r->run->run->process, r->run->run->processes, event->process);
    if (!r->process || !r->process->number) /* Process 0 is the recorder. */
        return;
    r->own = &r->state[r->process - r->run->run->process];
    if (event->code == SYS_close && event->complete)
        see_close(r);
    flow_event(r->flow, event);

    if (event->code == TRACE_START)
        see_start(r);
    else if (event->code == TRACE_DRAW)
        see_random(r, RANDOM_DRAWN, &event->field[1], sizeof event->field[1]);
    else if (event->complete)
        see_call(r);
    if (event->call == SYS_write)
        see_output(r);
    if (affects_others(event->call) || event->sequence + 1 >= r->process->events)
        r->own->inputs_at_effect = r->list->count;
}

/* The input came from outside the run. */
static bool is_given(const struct input *in)
{
    if (in->type == INPUT_COMMAND)
        return !in->process->parent;
    return (in->type == INPUT_FILE || in->type == INPUT_VARIABLE) && !in->owner;
}

static void reader_finish(struct reader *r)
{
    for (size_t i = 0; i < r->list->count; i++) {
        struct input *in = &r->list->input[i];
        in->is_of_server = is_server(r, in->process);
        in->is_created_later = in->is_missing && map_get(&r->created, map_text_key(text_base_name(in->name)));
        if (is_given(in))
            noise_see_given(r->noise, in->text);
        in->has_effect = i < r->state[in->process - r->run->run->process].inputs_at_effect;
    }
    for (size_t i = 0; i < r->run->run->processes; i++)
        set_add(&r->noise->pids, (uint64_t)r->run->run->process[i].pid);
    flow_destroy(r->flow);
    free(r->state);
    map_fini(&r->seen);
    map_fini(&r->inherited);
    map_fini(&r->created);
    map_fini(&r->data);
}

bool input_list_read(struct input_list *list, const struct inputs_run *run, struct noise_run *noise,
                     struct secrets *secrets, struct drd_error *e)
{
    *list = (struct input_list){.count = 0};
    struct timeline *timeline = timeline_open(run->run->store, e);
    if (!timeline)
        return false;

    struct reader r = {.list = list, .run = run, .noise = noise, .secrets = secrets};
    r.flow = flow_create(&(struct flow_handler){0});
    r.state = xcalloc(run->run->processes + 1, sizeof *r.state);
    struct trace_event event;
    int more;
    while ((more = timeline_next(timeline, &event, e)) == 1) {
        see(&r, &event);
        if (run->last_process && event.process == run->last_process && event.sequence >= run->last_sequence)
            break;
    }
    timeline_close(timeline);
    reader_finish(&r);
    return more >= 0;
}

void input_list_fini(struct input_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free(list->input[i].name);
        free(list->input[i].text);
    }
    free(list->input);
    map_fini(&list->owners);
}
