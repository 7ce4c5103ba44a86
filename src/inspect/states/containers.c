/* Go types whose content counts and whose layout does not, and types that hold no state of an application. Sources:
 * Go's sync, time and container/list, hashicorp's go-immutable-radix and go-memdb, google/btree and tidwall/btree. */
#include <string.h>

#include "program/owner.h"
#include "states/walk.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define DEPTH_MOST 512 /* of a tree */
#define SECONDS_FROM_YEAR_1_TO_1885 UINT64_C(59453308800)
#define SECONDS_FROM_YEAR_1_TO_1970 UINT64_C(62135596800)
#define ID_INDEX ".id"

static bool field(struct walk *w, struct value v, const char *name, struct value *out)
{
    return value_field(w->reader, v, name, out);
}

static uint64_t word_of(struct walk *w, struct value v)
{
    uint64_t word;
    return value_copy(w->reader, v, 0, &word, sizeof word) ? word : 0;
}

static uint64_t word_at(struct walk *w, uint64_t address)
{
    uint64_t word;
    return reader_word(w->reader, address, &word) ? word : 0;
}

static uint64_t length_of(struct walk *w, struct value v)
{
    uint64_t length;
    return value_length(w->reader, v, &length) ? length : 0;
}

/* The instant counts, and neither the zone nor the monotonic reading. */
uint64_t image_time(struct reader *r, struct value time)
{
    uint64_t word[2];
    if (!value_copy(r, time, 0, word, sizeof word))
        return 0;
    const uint64_t seconds = word[0] >> 63 ? (word[0] << 1 >> 31) + SECONDS_FROM_YEAR_1_TO_1885 : word[1];
    return seconds ? (seconds - SECONDS_FROM_YEAR_1_TO_1970) * 1000000000 + (word[0] & 0x3fffffff) : 0;
}

static bool time_read(struct walk *w, struct value v, struct item *out)
{
    *out = (struct item){.shape = ITEM_TIME, .address = v.address, .number = image_time(w->reader, v)};
    return true;
}

/* The first field of atomic.Pointer[T] is a [0]*T. */
static struct value atomic_target(struct walk *w, struct value v)
{
    struct type *pointer = v.type->fields ? type_ready(type_ready(v.type->field->type)->element) : &type_opaque;
    return value_at(pointer->element, word_of(w, v));
}

static bool atomic_pointer_read(struct walk *w, struct value v, struct item *out)
{
    *out = walk_pointer(w, atomic_target(w, v), v.address);
    return true;
}

static bool list_read(struct walk *w, struct value v, struct item *out)
{
    struct item_list list = {0};
    struct value length, element, content;
    if (!field(w, v, "len", &length) || !field(w, v, "root", &element) || !field(w, element, "next", &element))
        return false;

    const uint64_t first = element.address;
    for (uint64_t left = word_of(w, length); left && walk_goes_on(w) && field(w, element, "Value", &content); left--) {
        item_list_add(&list, (struct label){0}, walk_value(w, content));
        if (!field(w, element, "next", &element))
            break;
    }
    *out = item_list_finish(w, &list, ITEM_SEQUENCE, first);
    return true;
}

/* ---- sync.Map ---- */

/* From Go 1.24 on it is a trie. A node begins with `isEntry`; an entry goes on with overflow, key and value. */
static void trie_collect(struct walk *w, struct value node, struct type *any, struct item_list *list, int depth)
{
    struct value children;
    if (!node.address || depth > DEPTH_MOST || !walk_goes_on(w))
        return;
    if (word_of(w, node) & 0xff) {
        for (uint64_t at = node.address; at && walk_goes_on(w); at = word_at(w, at + 8)) {
            const struct label key = walk_key(w, value_at(any, at + 16));
            item_list_add(list, key, walk_value(w, value_at(any, at + 32)));
        }
    } else if (field(w, node, "children", &children)) {
        for (uint64_t i = 0; i < children.type->count; i++)
            trie_collect(w, value_at(node.type, word_at(w, children.address + 8 * i)), any, list, depth + 1);
    }
}

/* Before that it is two maps. If `dirty` exists, it has all entries. A deleted entry points to nil or to a nil value.
 */
static bool two_maps_read(struct walk *w, struct value v, struct type *any, struct item *out)
{
    struct item_list list = {0};
    struct value read, map;
    struct value_pair *pair;
    size_t count = 0;
    if (!field(w, v, "read", &read) || !field(w, v, "dirty", &map))
        return false;

    const uint64_t pointer = read.address + read.type->size - 8;
    if (!word_of(w, map) && word_at(w, pointer))
        map.address = word_at(w, pointer);
    if (!value_map_read(w->reader, map, &pair, &count))
        return false;
    for (size_t i = 0; i < count && walk_goes_on(w); i++) {
        const uint64_t content = word_at(w, word_of(w, pair[i].element));
        const struct label key = walk_key(w, pair[i].key);
        if (content && word_at(w, content))
            item_list_add(&list, key, walk_value(w, value_at(any, content)));
    }
    *out = item_list_finish(w, &list, ITEM_TABLE, pointer);
    return true;
}

static bool sync_map_read(struct walk *w, struct value v, struct item *out)
{
    struct item_list list = {0};
    struct value root;
    struct type *any = type_of_go_name(w->reader->types, "any", "");
    if (!field(w, v, "m", &root) || !field(w, root, "root", &root))
        return two_maps_read(w, v, any, out);
    trie_collect(w, atomic_target(w, root), any, &list, 0);
    *out = item_list_finish(w, &list, ITEM_TABLE, root.address);
    return true;
}

/* ---- radix trees and go-memdb ---- */

typedef void leaf_visitor(struct walk *w, struct label key, struct value content, struct item_list *list);

static void radix_collect(struct walk *w, struct value node, leaf_visitor *visit, struct item_list *list, int depth)
{
    struct value leaf, key, content, edges, edge;
    if (depth > DEPTH_MOST || !walk_goes_on(w) || !value_settle(w->reader, node, &node))
        return;
    if (field(w, node, "leaf", &leaf) && field(w, leaf, "key", &key) && field(w, leaf, "val", &content))
        visit(w, walk_key(w, key), content, list);
    if (!field(w, node, "edges", &edges))
        return;
    for (uint64_t i = 0, count = length_of(w, edges); i < count && !w->is_too_large; i++) {
        if (value_element(w->reader, edges, (int64_t)i, &edge) && field(w, edge, "node", &edge))
            radix_collect(w, edge, visit, list, depth + 1);
    }
}

static void leaf_add(struct walk *w, struct label key, struct value content, struct item_list *list)
{
    item_list_add(list, key, walk_value(w, content));
}

static bool radix_read(struct walk *w, struct value v, struct item *out)
{
    struct item_list list = {0};
    struct value root;
    uint64_t offset;
    if (!field(w, v, "root", &root) || !type_field_find(root.type->element, "edges", &offset))
        return false;
    radix_collect(w, root, leaf_add, &list, 0);
    *out = item_list_finish(w, &list, ITEM_TABLE, root.address);
    return true;
}

/* An index ends a string with a zero. */
static void row_add(struct walk *w, struct label key, struct value content, struct item_list *list)
{
    key.length -= key.length > 1 && !key.text[key.length - 1] && key.text[key.length - 2] >= ' ';
    leaf_add(w, key, content, list);
}

/* The root has a tree for each "TABLE.INDEX". The index "id" holds all rows, and the others are derived from them. */
static void table_add(struct walk *w, struct label name, struct value tree, struct item_list *tables)
{
    const size_t suffix = strlen(ID_INDEX);
    struct item_list rows = {0};
    struct value root;
    if (name.length <= suffix || memcmp(name.text + name.length - suffix, ID_INDEX, suffix) != 0 ||
        !field(w, tree, "root", &root))
        return;
    radix_collect(w, root, row_add, &rows, 0);
    item_list_add(tables, (struct label){name.text, name.length - (uint32_t)suffix, LABEL_TABLE},
                  item_list_finish(w, &rows, ITEM_TABLE, 0));
}

static bool memdb_read(struct walk *w, struct value v, struct item *out)
{
    struct item_list tables = {0};
    struct value pointer, root;
    struct type *tree = type_of_go_name(w->reader->types, "iradix.Tree", "github.com/hashicorp/go-immutable-radix");
    if (!tree || !field(w, v, "root", &pointer) || !field(w, value_at(tree, word_of(w, pointer)), "root", &root))
        return false;
    radix_collect(w, root, table_add, &tables, 0);
    *out = item_list_finish(w, &tables, ITEM_TABLE, pointer.address);
    return true;
}

/* ---- B-trees ---- */

static void btree_collect(struct walk *w, struct value node, struct item_list *list, int depth)
{
    struct value items, children, element;
    if (depth > DEPTH_MOST || !field(w, node, "items", &items) || !field(w, node, "children", &children))
        return;
    const uint64_t count = length_of(w, items);
    for (uint64_t i = 0; i <= count && walk_goes_on(w); i++) {
        if (value_element(w->reader, children, (int64_t)i, &element))
            btree_collect(w, element, list, depth + 1);
        if (i < count && value_element(w->reader, items, (int64_t)i, &element))
            item_list_add(list, (struct label){0}, walk_value(w, element));
    }
}

static bool btree_read(struct walk *w, struct value v, struct item *out)
{
    struct item_list list = {0};
    struct value root;
    uint64_t offset;
    if (!type_field_find(v.type, "root", &offset) || !field(w, v, "root", &root) ||
        !type_field_find(root.type->element, "items", &offset))
        return false;
    btree_collect(w, root, &list, 0);
    *out = item_list_finish(w, &list, ITEM_SEQUENCE, root.address);
    return true;
}

/* ---- Rust's locks ---- */

/* The data are in one field, which tokio calls `c`. */
static bool is_guarded(const struct type *lock, const struct type_field *f)
{
    (void)lock;
    return f->is_embedded || !strcmp(f->name, "c");
}

static bool lock_read(struct walk *w, struct value v, struct item *out)
{
    *out = walk_fields(w, v, is_guarded);
    return true;
}

/* ---- the tables ---- */

#define GUESS .is_guess = true

/* The first row that matches decides. An import path stands for all its major versions. */
static const struct container go_containers[] = {
    {"time", "Time", .read = time_read},
    {"sync/atomic", "Pointer", .read = atomic_pointer_read},
    {"container/list", "List", .read = list_read},
    {"sync", "Map", .read = sync_map_read},
    {"database/sql", "DB", .read = sqlite_walk},
    {"github.com/hashicorp/go-immutable-radix github.com/armon/go-radix", "Tree", .read = radix_read},
    {"github.com/hashicorp/go-memdb", "MemDB", .read = memdb_read},
    {"github.com/google/btree github.com/tidwall/btree", "BTree BTreeG Map", .read = btree_read},
    {"go.etcd.io/bbolt github.com/etcd-io/bbolt github.com/coreos/bbolt github.com/boltdb/bolt", "DB",
     .read = bolt_walk},

    /* Locks, timers, channels and protobuf's bookkeeping hold no data. */
    {"sync internal/sync", .names = NULL},
    {"time", .names = "Timer Ticker"},
    {"", .names = "hchan"},
    {"google.golang.org/protobuf/internal/impl", .names = "MessageState MessageInfo"},

    /* These are left out to save time, and so that one node does not lead to the others. */
    {"context crypto/tls log log/slog net/http os reflect regexp runtime runtime/metrics testing", NULL, GUESS},
    {"time", "Location", GUESS},
    {"net", "netFD", GUESS},
    {"database/sql", "Conn Tx Stmt", GUESS},
    {"github.com/hashicorp/raft", "Raft", GUESS},
    {"go.etcd.io/raft go.etcd.io/etcd/raft github.com/coreos/etcd/raft", "raft node", GUESS},
    {"github.com/lni/dragonboat", "NodeHost", GUESS},
    {"github.com/hashicorp/serf/serf", "Serf", GUESS},
    {"github.com/hashicorp/memberlist google.golang.org/grpc", NULL, GUESS},
    {"github.com/hashicorp/go-hclog go.uber.org/zap github.com/sirupsen/logrus github.com/Sirupsen/logrus "
     "github.com/go-kit/log github.com/go-kit/kit/log golang.org/x/exp/slog",
     NULL, GUESS},
    {"github.com/armon/go-metrics github.com/hashicorp/go-metrics github.com/rcrowley/go-metrics "
     "github.com/VictoriaMetrics/metrics github.com/prometheus/client_golang/prometheus",
     NULL, GUESS},
};

static const struct container rust_containers[] = {
    {"std tokio lock_api async_lock async_std futures_util spin", "Mutex RwLock", .read = lock_read},
    {"std tokio crossbeam_channel futures_channel async_channel flume", "Sender Receiver", GUESS},
};

static bool is_listed(const char *words, const char *text, size_t length)
{
    for (const char *word = words;; word++) {
        const size_t word_length = strcspn(word, " ");
        if (word_length == length && !memcmp(word, text, length))
            return true;
        word += word_length;
        if (!*word)
            return false;
    }
}

/* Without modules, the path of a vendored package begins with its folder. Go's own packages, whose paths have no host
 * name, are never vendored. */
static bool is_of_packages(const char *packages, const char *path)
{
    for (const char *below = path; (below = strstr(below, "/vendor/")) != NULL;) {
        below += strlen("/vendor/");
        path = below[strcspn(below, "./")] == '.' ? below : path;
    }
    const char *last = strrchr(path, '/');
    const bool has_host = path[strcspn(path, "./")] == '.';
    const bool has_version = has_host && last && last[1] == 'v' && last[2] && !last[2 + strspn(last + 2, "0123456789")];
    return is_listed(packages, path, has_version ? (size_t)(last - path) : strlen(path));
}

static const struct container *row_find(const struct container *row, size_t rows, const struct type_name *n)
{
    for (size_t i = 0; i < rows; i++) {
        const bool has_name = !row[i].names || is_listed(row[i].names, n->name, strcspn(n->name, "[<"));
        if (has_name && is_of_packages(row[i].packages, n->package))
            return &row[i];
    }
    return NULL;
}

/* A fork of a library has another import path. Its reader checks the layout. */
static const struct container *fork_find(const struct type *t)
{
    static const struct container forks[] = {
        {.names = "iradix.Tree radix.Tree", .read = radix_read},
        {.names = "memdb.MemDB", .read = memdb_read},
        {.names = "btree.BTree btree.BTreeG btree.Map", .read = btree_read},
        {.names = "bolt.DB bbolt.DB", .read = bolt_walk},
    };
    for (size_t i = 0; i < COUNT(forks); i++) {
        if (is_listed(forks[i].names, t->name, strcspn(t->name, "[")))
            return &forks[i];
    }
    return NULL;
}

static const struct container *go_container_find(const struct type *t, const struct type_name *n)
{
    const struct go_program *go = t->owner->go.program;
    const enum code_owner owner = package_owner(go, n->package);
    const struct container *row = row_find(go_containers, COUNT(go_containers), n);
    if (!row)
        return owner == CODE_DEPENDENCY ? fork_find(t) : NULL;

    /* The project may be one of these libraries. Without build information, every library counts as the project. */
    const bool is_own = go && *go->main_module && owner == CODE_PROJECT;
    return is_own && row->is_guess ? NULL : row;
}

const struct container *container_find(const struct type *t)
{
    static const struct container tree = {.read = tree_walk};
    struct type_name n;
    if (t->kind != TYPE_STRUCT)
        return NULL;

    type_name_read(t, &n);
    const struct container *row =
        n.is_go ? go_container_find(t, &n) : row_find(rust_containers, COUNT(rust_containers), &n);
    if (row)
        return row;
    return tree_is_node(t) ? &tree : NULL;
}
