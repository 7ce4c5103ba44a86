/* The contents of the files in /proc. They must follow from the seed, so no measurement of the real process appears. */
#ifndef DRD_SIMULATE_PROC_TEXT_H
#define DRD_SIMULATE_PROC_TEXT_H

#include <stdint.h>
#include <stdio.h>

struct machine;
struct process;

/* The process or thread that a file describes. */
struct proc_subject {
    struct machine *m;
    struct process *process; /* For a file about the machine, this is its reader. */
    uint32_t tid;            /* the process id, unless the file is below task/ */
};

/* ---- proc_text.c ---- */
void proc_auxv(const struct proc_subject *s, FILE *out);
void proc_cmdline(const struct proc_subject *s, FILE *out);
void proc_comm(const struct proc_subject *s, FILE *out);
void proc_environ(const struct proc_subject *s, FILE *out);
void proc_limits(const struct proc_subject *s, FILE *out);
void proc_stat(const struct proc_subject *s, FILE *out);
void proc_statm(const struct proc_subject *s, FILE *out);
void proc_status(const struct proc_subject *s, FILE *out);
void proc_uptime(const struct proc_subject *s, FILE *out);

/* ---- proc_net.c ---- */
void proc_net_tcp(const struct proc_subject *s, FILE *out);
void proc_net_tcp6(const struct proc_subject *s, FILE *out);
void proc_net_udp(const struct proc_subject *s, FILE *out);
void proc_net_udp6(const struct proc_subject *s, FILE *out);
void proc_net_unix(const struct proc_subject *s, FILE *out);

/* ---- proc_maps.c ---- */
/* Bytes. All are 0 for a zombie. */
struct proc_memory {
    uint64_t size, resident;
    uint64_t code, libraries; /* executable, in the program's file and elsewhere */
    uint64_t data, stack;     /* private and writable */
};

void proc_maps(const struct proc_subject *s, FILE *out);
struct proc_memory proc_memory_of(const struct proc_subject *s);
/* Opens a file of the real process. NULL: the process has ended, or the kernel would describe the loader instead. */
FILE *proc_real_open(const struct proc_subject *s, const char *name);

#endif
