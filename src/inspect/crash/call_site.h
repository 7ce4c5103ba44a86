/* What the machine code around a call shows. It needs no symbols, and reads only x86-64. */
#ifndef DRD_CRASH_CALL_SITE_H
#define DRD_CRASH_CALL_SITE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CALL_TEXTS 12
#define CALL_NUMBERS 12
#define CALL_TEXT 160

/* A string constant. */
struct call_text {
    char text[CALL_TEXT];
    uint64_t address;
    bool is_argument; /* No other call is between its instruction and this call. */
};

/* The instructions from the previous jump up to a call or a trap. */
struct call_site {
    uint64_t target;  /* 0: it is no direct call */
    bool is_callback; /* The target comes from a register or an object. */
    bool follows_call;
    struct call_text text[CALL_TEXTS]; /* the latest first */
    size_t texts;
    uint32_t number[CALL_NUMBERS]; /* the integer constants */
    size_t numbers;
};

/* The read-only parts of an ELF file. Addresses are those in the file. */
struct program_text;
struct program_text *program_text_open(const char *path); /* NULL if it cannot be read */
void program_text_close(struct program_text *p);          /* accepts NULL */

/* `end` is a return address, or the address of a trap. */
void call_site_read(struct call_site *out, const struct program_text *p, uint64_t end);
bool call_site_is_trap(const struct program_text *p, uint64_t address);
/* Whether the function at `entry` can only go on to `end`, and never returns. False if the code does not show that. */
bool call_site_is_inevitable(const struct program_text *p, uint64_t entry, uint64_t end);
/* Whether several instructions seem to load this constant. */
bool call_text_is_shared(const struct program_text *p, const struct call_text *text);

#endif
