/* The log of a shaped server. It has the functions of ../log.c, for each kind of container, element and command. */

#if FIRST_PLACEHOLDER
#define PLACEHOLDERS 1 /* The first element stands for the snapshot's last entry, or for index 0. */
#else
#define PLACEHOLDERS 0
#endif

/* ---- commands ---- */

static void record_fill(struct log_record *record, int index, struct entry entry)
{
#if ENTRY_INDEX_YES
    record->index = index + index_shift();
#endif
    record->term = entry.term;
#if COMMAND_CHARS
    strcpy(record->command, entry.command);
#elif COMMAND_TEXT
    record->cmd = strdup(entry.command);
#elif COMMAND_BUFFER
    record->len = strlen(entry.command);
    record->data = memcpy(malloc(record->len), entry.command, record->len);
#elif COMMAND_NUMBER
    sscanf(entry.command, "x=%d", &record->value);
#elif COMMAND_STRUCT
    sscanf(entry.command, "%1s=%d", record->op.key, &record->op.value);
#elif COMMAND_STRING
    record->command = entry.command;
#elif COMMAND_BYTES
    record->payload.assign(entry.command, entry.command + strlen(entry.command));
#endif
}

static struct entry record_read(const struct log_record *record)
{
    struct entry entry = {.term = record->term};
#if COMMAND_CHARS
    strcpy(entry.command, record->command);
#elif COMMAND_TEXT
    strcpy(entry.command, record->cmd);
#elif COMMAND_BUFFER
    memcpy(entry.command, record->data, record->len);
#elif COMMAND_NUMBER
    sprintf(entry.command, "x=%hu", record->value);
#elif COMMAND_STRUCT
    sprintf(entry.command, "%.1s=%hu", record->op.key, record->op.value);
#elif COMMAND_STRING
    strcpy(entry.command, record->command.c_str());
#elif COMMAND_BYTES
    memcpy(entry.command, record->payload.data(), record->payload.size());
#endif
    return entry;
}

/* ---- elements ---- */

/* A run is short, so plain pointers are never freed. */
static ELEMENT element_make(int index, struct entry entry)
{
    struct log_record record = {0};
    record_fill(&record, index, entry);
#if ELEMENTS_VALUES
    return record;
#elif ELEMENTS_SHARED
    return std::make_shared<log_record>(record);
#elif ELEMENTS_UNIQUE
    return std::make_unique<log_record>(record);
#elif LANGUAGE_C
    return memcpy(malloc(sizeof record), &record, sizeof record);
#else
    return new log_record(record);
#endif
}

static struct entry element_read(ELEMENT const *element)
{
#if ELEMENTS_VALUES
    return record_read(element);
#else
    return record_read(&**element);
#endif
}

/* ---- containers ---- */

int log_base(const struct node *n)
{
    return n->snapshot_index;
}

int log_last(const struct node *n)
{
#if LANGUAGE_C
    return log_base(n) + n->count - PLACEHOLDERS;
#else
    return log_base(n) + n->entries.size() - PLACEHOLDERS;
#endif
}

struct entry log_entry(const struct node *n, int index)
{
    assert(index > log_base(n) && index <= log_last(n));
#if LOG_MAP
    return element_read(&n->entries.at(index + index_shift()));
#else
    return element_read(&n->entries[index - log_base(n) - 1 + PLACEHOLDERS]);
#endif
}

int log_term(const struct node *n, int index)
{
    return index == log_base(n) ? n->snapshot_term : log_entry(n, index).term;
}

void log_append(struct node *n, struct entry entry)
{
    const int index = log_last(n) + 1;
#if LOG_POINTER
    if (n->count == n->capacity) {
        n->capacity = 2 * n->capacity + 4;
        n->entries = realloc(n->entries, n->capacity * sizeof *n->entries);
    }
#endif
#if LANGUAGE_C
    n->entries[n->count++] = element_make(index, entry);
#elif LOG_MAP
    n->entries[index + index_shift()] = element_make(index, entry);
#else
    n->entries.push_back(element_make(index, entry));
#endif
}

void log_truncate(struct node *n, int last_kept)
{
    const int dropped = log_last(n) - last_kept;
#if LANGUAGE_C
    n->count -= dropped;
#else
    n->entries.erase(std::prev(n->entries.end(), dropped), n->entries.end());
#endif
}

static void log_drop_first(struct node *n, int dropped)
{
#if LANGUAGE_C
    n->count -= dropped;
    if (n->count)
        memmove(n->entries, n->entries + dropped, n->count * sizeof *n->entries);
#else
    n->entries.erase(n->entries.begin(), std::next(n->entries.begin(), dropped));
#endif
}

/* The container must be empty. */
static void log_begin_after(struct node *n, int index, int last_term)
{
    n->snapshot_index = index;
    n->snapshot_term = last_term;
    if (PLACEHOLDERS)
        log_append(n, (struct entry){.term = last_term});
}

void log_compact(struct node *n, int index, int last_term)
{
    if (index > log_last(n) || log_term(n, index) != last_term) {
        log_drop_first(n, log_last(n) - log_base(n) + PLACEHOLDERS);
        log_begin_after(n, index, last_term);
        return;
    }
    log_drop_first(n, index - log_base(n));
#if THREADS_YES
    sched_yield(); /* The other thread may run while every entry seems to have a wrong index. */
#endif
    n->snapshot_index = index;
    n->snapshot_term = last_term;
}
