/* From the places that people name to addresses, and to the variables that can be read there. x86-64 only. */
#ifndef DRD_VALUES_RESOLVE_H
#define DRD_VALUES_RESOLVE_H

#include "tracer/tracer.h"
#include "values/value.h"

enum { RAX, RDX, RCX, RBX, RSI, RDI, RBP, RSP, R8, R9, R14 = 14, RIP = 16, XMM0 = 17 }; /* as DWARF numbers them */

struct debug_object {
    int fd;
    Dwarf *dwarf;
    uint64_t base;
    int code_fd; /* A separate debug file lacks the unwind tables, so they come from the object itself. */
    Elf *code;
    Dwarf_CFI *unwind;
};

struct dwarf_function {
    const char *name;
    const struct debug_object *object;
    void *address; /* of its DIE */
};

/* A variable outside functions, or an enumeration that has an enumerator of this name. */
struct dwarf_global {
    uint64_t key; /* of the name, without Go's package */
    const struct debug_object *object;
    void *address; /* of its DIE */
};

/* A program with its libraries. */
struct program {
    struct go_program *go;   /* NULL in other languages */
    struct go_name *go_name; /* of each function in the table; listed at the first search */
    struct types types;
    struct debug_object *object; /* those that have DWARF; filled by program_read_dwarf */
    size_t objects;
    bool has_read_dwarf;
    struct dwarf_function *function; /* with code, also the inlined copies; listed at the first search by name */
    size_t functions;
    struct dwarf_global *global; /* listed at the first search by name */
    size_t globals;
    bool has_listed_globals;
    struct map statics;               /* the answers of dwarf_static_find */
    struct symbols *symbols;          /* read at their first use */
    const struct tracer_object *file; /* borrowed from the tracer of the current process */
    size_t files;
};

#define VARIABLE_PIECES 24

struct variable {
    char *name;
    struct type *type;
    enum { IN_REGISTERS, ON_STACK, BY_DWARF } where;
    bool is_result, is_global;
    bool is_misplaced; /* Its location in DWARF contradicts the code. */
    bool is_escaped;   /* Go moved it to the heap: the location holds its address. */
    int64_t offset;    /* ON_STACK: from the caller's stack pointer. IN_REGISTERS: added to the first word */
    int64_t spill;     /* of an argument IN_REGISTERS of Go: its place, from the caller's stack pointer */
    struct variable_piece {
        uint8_t reg, size;
        uint16_t at;
    } piece[VARIABLE_PIECES];
    size_t pieces;
    Dwarf_Die die;
    const char *function; /* BY_DWARF: the function that declares it, which may be inlined; NULL for a global */
};

struct site {
    uint64_t address;
    struct variable *variable; /* inner scopes last */
    size_t variables;
    size_t first_own;       /* The variables before it belong to the functions into which this one is inlined. */
    bool is_call;           /* It is a call instruction. The variables are the callee's. */
    bool can_return;        /* It is at a call, or at the start of a function that is not inlined. */
    bool is_opaque;         /* The program does not say which variables there are. */
    unsigned base_register; /* REPLAY_REGISTERS if it is not known */
    int64_t base_offset;    /* Their sum is the caller's stack pointer, the CFA of DWARF. */

    const struct debug_object *object; /* for BY_DWARF */
    Dwarf_Die function;
    Dwarf_Die inlined; /* the copy that begins here; its address is NULL if there is none */
};

struct sites {
    struct site *site;
    size_t count;
};

/* `files` are the process's, the program first. */
struct program *program_open(const struct tracer_object *files, size_t count);
void program_close(struct program *p); /* accepts NULL */
void program_read_dwarf(struct program *p);
bool program_file_is_system(const struct tracer_object *file); /* libc, libstdc++ or a loader */
bool program_has_package(const struct go_program *go, const char *package);

/* `place` is FILE:LINE, FUNCTION, or for Go FUNCTION(ARGUMENTS) (RESULTS). A function may have wildcards, and may be
 * named without its package; with `package` that one is meant. If `caller` is given, the sites are the calls in the
 * functions that it matches. Adds to `out`. */
void resolve_place(struct program *p, const char *place, const char *package, const char *caller, struct sites *out);
/* A Go function can have both a body of its own and inlined copies. Adds the copies to the sites of resolve_place. */
void resolve_inlined_copies(struct program *p, const char *place, struct sites *out);
/* Appends the nearest names to `out`, or why the program cannot be probed. */
void resolve_suggest(struct program *p, const char *place, char *out, size_t size);
/* The length of the place at the start of `text`. */
size_t place_length(const char *text);
size_t place_name_length(const char *place); /* without its signature */
bool sites_have(const struct sites *s, uint64_t address);
void sites_fini(struct sites *s);

/* ---- resolve_go.c ---- */

bool go_name_matches(const char *name, const char *pattern, const char *package);
void resolve_go_function(struct program *p, const char *name, const char *signature, const char *package,
                         const char *caller, struct sites *out);
/* Adds the arguments and results of a function, or the first of them if the site becomes opaque. */
void resolve_go_entry(struct program *p, const struct pclntab_function *f, struct site *site);
void resolve_go_body(struct program *p, const struct pclntab_function *f, struct sites *out); /* adds its site */
/* The calls of a function that the compiler has inlined. These sites have no variables. */
void resolve_go_inlined(struct program *p, const char *name, struct sites *out);
/* Where functions that match `caller` unlock a mutex. The variable `lock` is its address. */
void resolve_go_unlocks(struct program *p, const char *package, const char *caller, struct sites *out);
/* Where a struct has just been allocated. The variable `name` points to it. Sites in constructors can return. A small
 * constructor is inlined into other packages: NULL searches all, which is slow in a large program. */
void resolve_go_allocations(struct program *p, const char *package, struct type *type, const char *name,
                            struct sites *out);
struct site *site_add(struct sites *s, uint64_t address);
struct variable *site_variable_add(struct site *s, const char *name, size_t length, struct type *type);

/* ---- go_abi.c ---- */

/* Adds the variables of "(a, b int, ...) (err error)". False if a type is unknown; those before it are added. */
bool go_signature_read(struct program *p, const char *signature, const char *package, struct site *site, bool *is_open);
/* A source file at the path that the program names, to be freed; NULL if it is not here. */
char *go_source_text(const char *file);
/* The signature in the function's source file, with the receiver as first argument; NULL if the file is not here. */
char *go_signature_of_source(const struct program *p, const struct pclntab_function *f);
/* Assigns registers and stack to the site's variables. Returns the size of the arguments, as the table has it. */
uint64_t go_abi_assign(struct site *site);
/* The length up to the next comma or closing parenthesis of this level. */
size_t go_item_length(const char *text);

/* ---- resolve_dwarf.c ---- */

void resolve_dwarf_line(struct program *p, const char *file, unsigned line, struct sites *out);
void resolve_dwarf_address(struct program *p, uint64_t address, struct sites *out);
/* The same, but faster: `near` is a site in the same function. */
void resolve_dwarf_near(struct program *p, const struct site *near, uint64_t address, struct sites *out);
/* Adds a site for each object, with all its global variables. */
void resolve_dwarf_globals(struct program *p, struct sites *out);
void resolve_dwarf_function(struct program *p, const char *pattern, struct sites *out);
void resolve_dwarf_die(struct program *p, const struct debug_object *o, Dwarf_Die function, struct sites *out);
size_t dwarf_functions_list(struct program *p);                             /* fills in p->function */
struct type *dwarf_first_parameter(struct program *p, Dwarf_Die *function); /* may be NULL */
bool dwarf_is_in_frame(Dwarf_Die *parameter);
/* Adds the parameters and results of the Go function at this entry, without their locations. */
bool dwarf_go_signature(struct program *p, uint64_t entry, struct site *site);
bool dwarf_global_find(struct program *p, struct site *site, const char *name); /* adds it to the site */
/* A global or an enumerator of C or C++, in any unit or library. If several files have a static of this name, that in
 * the unit of the global `beside` wins. */
bool dwarf_static_find(struct program *p, const char *name, const char *beside, struct value *out);
void dwarf_function_names(struct program *p, const char ***names, size_t *count);

/* Gives the parameters of an inlined Go function the names that they have in `signature`. */
void dwarf_parameters_rename(struct site *site, const char *signature);
/* Whether the address is in the function of one of these sites. */
bool dwarf_sites_cover(const struct sites *s, uint64_t address);
bool dwarf_site_is_rust(const struct site *site);

/* ---- symbols.c: symbol tables; only the program's own, unless stated ---- */

/* Whether a mangled name of Rust or C++ has the parts of "a::b::c" in this order. Type arguments are ignored. */
bool symbol_has_path(const char *mangled, const char *path, size_t length);
/* The program or library that defines a function or a variable with this name or path; NULL if there is none. */
const struct tracer_object *symbols_file_of(struct program *p, const char *path);
/* The same as resolve_place, for a function of C without debug information. The names in `signature` stand for the
 * registers of the first four arguments, as untyped pointers. */
void symbols_resolve_function(struct program *p, const char *name, const char *signature, struct sites *out);
/* Adds a site without variables for each version of this function of the C library. */
void symbols_resolve_libc(struct program *p, const char *name, struct sites *out);
/* Adds a site without variables for each function whose mangled name contains `part`. */
void symbols_resolve(struct program *p, const char *part, struct sites *out);
/* The same for each function of Rust with one of these names, unless its whole name has one of `skipped`.
 * The lists end with NULL. */
void symbols_resolve_rust(struct program *p, const char *const *names, const char *const *skipped, struct sites *out);
const char *symbol_at(struct program *p, uint64_t address); /* NULL: no function begins there */
void symbols_free(struct symbols *s);                       /* accepts NULL */

/* location_go.c: marks the site's misplaced variables. Accepts no program. */
void go_locations_check(const struct go_program *go, struct site *site);

/* ---- location.c ---- */

bool location_attribute(Dwarf_Die *die, unsigned code, Dwarf_Attribute *out); /* in a form that libdw reads */

/* The registers at a hit. Floating-point registers are fetched when needed. */
struct machine {
    struct tracer *tracer;
    const struct tracer_stop *stop;
    uint64_t base; /* the CFA */
};
bool variable_read(const struct site *site, const struct variable *v, const struct machine *m, struct reader *r,
                   struct value *out);

/* Where a part of a variable is at a site, as far as that is known without a process. */
struct variable_home {
    enum { HOME_REGISTER, HOME_MEMORY, HOME_INDIRECT } kind; /* The memory of an indirect home holds the address. */
    unsigned reg;                                            /* REPLAY_REGISTERS: `offset` is an address */
    int64_t offset;                                          /* of memory: from the register's value */
    uint64_t at, size;                                       /* in the variable */
};
size_t variable_homes(const struct site *site, const struct variable *v, struct variable_home out[VARIABLE_PIECES]);

#endif
