/* A run: one SQLite file. docs/dev/trace-format.md describes the tables.
 *
 * Raw chunks (the streams of all processes) are written once and never changed; rows are derived from them by an
 * indexing pass and can be made again. All functions set `e` on failure. A store is used by one thread at a time. */
#ifndef DRD_STORE_STORE_H
#define DRD_STORE_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "store/run.h"
#include "trace/reader.h"
#include "util/error.h"

#define STORE_APPLICATION_ID 0x44524431 /* "DRD1", see PRAGMA application_id */
#define STORE_FORMAT_VERSION 4          /* raised with every change of the tables or of what they hold */
#define STORE_MIN_READER_VERSION 3      /* the oldest reader that can read what this one writes */
#define STORE_MERGED_READER_VERSION 4   /* the same for a merged run: store/hosts.h */

struct sqlite3;
struct store;

enum store_mode { STORE_READ, STORE_WRITE };

/* Make a new run file (0600), marked unfinished. A run that is there already steps aside; fails with a clear word if it is in
 * use, or misses its end. */
struct store *store_create(const char *path, struct drd_error *e);
/* Rename the finished run at `path` to NAME.1.drd, or the first such name that is free: `aside` gets it, "" if none was there. */
bool store_step_aside(const char *path, char *aside, struct drd_error *e); /* char aside[PATH_MAX] */
/* Open an existing one. Tells apart: no such file, not a DRD run, newer format, damaged, being recorded. */
struct store *store_open(const char *path, enum store_mode mode, struct drd_error *e);
/* Of a file that cannot be opened: what is wrong with it, if its beginning is that of a run which this version reads and nobody
 * records it. False: it never was one. */
bool store_damage(const char *path, char *out, size_t size);
void store_close(struct store *s); /* accepts NULL */
struct sqlite3 *store_database(struct store *s); /* for rows and queries of other folders of src/ */
const char *store_path(const struct store *s);

/* Facts about the run as key and text: "state" ("recording", "complete", "incomplete"), "command", "started"
 * (RFC 3339), "drd_version", "host", "kernel", "exit_status", "spool", "index_version", ... */
bool store_fact_set(struct store *s, const char *key, const char *value, struct drd_error *e);
/* Copies the value into out[size]; returns false with e untouched if there is none. */
bool store_fact(struct store *s, const char *key, char *out, size_t size);
#define STORE_TIMED_SLEEPS_FACT "timed_sleeps" /* of a simulated run, from 0.3.0 on */
bool store_times_sleeps(struct store *s); /* A sleep has the time at which it ended. False: at which it began. */
/* Another build of DRD made the run, so its seed and plan may give another run today. */
bool store_is_of_other_release(struct store *s);
/* A fact of any length, to be freed; "" if there is none. */
char *store_fact_text(struct store *s, const char *key);
/* A fact that is a time, such as "started", in ms since 1970; 0 if there is none. */
int64_t store_fact_time(struct store *s, const char *key);
/* Its recorder has not finished it: it is at work, or was killed. */
bool store_is_unfinished(struct store *s);

bool store_begin(struct store *s, struct drd_error *e);
bool store_commit(struct store *s, struct drd_error *e);
/* Until store_commit the file's lock is taken once, and not for each thing that is read. Who wants to write gets in ten times a
 * second. False: not held, and nothing needs to be committed. */
bool store_hold(struct store *s);
/* All streams will be read several times: what was expanded is kept, up to 16 MiB of it. */
void store_reads_again(struct store *s);

/* One process of the run. Strings are owned by the struct (store_process_fini). */
struct store_process {
    uint32_t number;         /* its process number, from 1 */
    uint32_t parent;         /* 0: none recorded */
    bool forked;             /* its stream begins in the middle of the parent's program */
    bool same_pid;           /* the parent's pid after execve */
    int pid;                 /* means something on its host only */
    char *node;              /* name shown: DRD_NODE, else program and number, "server#2" */
    uint32_t incarnation;    /* 1, 2, ... of that node */
    uint64_t event_base;     /* n2@4711 is the event with sequence 4711 - event_base of this process */
    char *exe;               /* path of the program */
    uint64_t start, end;     /* ns CLOCK_MONOTONIC; end 0 if unknown */
    int status;              /* as waitpid(2) gives it; -1 unknown */
    uint64_t events, bytes;  /* records and bytes of stream */
    bool complete;           /* the stream reaches the end of the process */
    char *incomplete_reason; /* or NULL */
    uint64_t draft;          /* bytes at the end of the stream that are a call begun and not ended */
    uint32_t host;           /* in a merged run its recording, from 1 (store/hosts.h); else 0 */
    bool is_unwaited;        /* No wait shows its status: store/process_ends.h */
    bool has_ended_early;    /* certainly before the command did, and before DRD began to stop the run */
    bool has_ended_late;     /* certainly not; without either, the order is not known */
};
void store_process_fini(struct store_process *p);
/* In a list in order of number, as store_processes gives it. NULL: there is none. */
const struct store_process *store_process_find(const struct store_process *list, size_t count, uint32_t number);
/* When the first of them began; 0: there are none. */
uint64_t store_processes_begin(const struct store_process *list, size_t count);
/* Nobody gave it a name (DRD_NODE): mostly a program that a test needs beside its nodes. */
bool store_process_is_helper(const struct store_process *p);
bool store_process_put(struct store *s, const struct store_process *p, struct drd_error *e); /* insert or replace */
/* All rows, in order of number, for code that changes them or outlives the store. Readers ask run_of (store/run.h). */
bool store_processes_load(struct store *s, struct store_process **out, size_t *count, struct drd_error *e);
void store_processes_free(struct store_process *list, size_t count);
/* The processes of run_of (store/run.h). The store owns them. */
bool store_processes(struct store *s, const struct store_process **out, size_t *count, struct drd_error *e);

/* Append the next piece of a process's stream: whole records, `state` as it was before the first of them. Large bins
 * are moved to table payload, the rest sorted into columns, compressed and checksummed. */
bool store_chunk_append(struct store *s, uint32_t process, const struct trace_state *state, const uint8_t *bytes,
                        size_t length, uint64_t records, struct drd_error *e);

/* Reading a stream back, record by record, in constant memory. */
struct stream;
struct stream *stream_open(struct store *s, uint32_t process, struct drd_error *e);
void stream_close(struct stream *st);
/* 1: *event is the next one (valid until the next call), 0: end, -1: error (checksum, not a record). */
int stream_next(struct stream *st, struct trace_event *event, struct drd_error *e);
/* The same of what `wants` says yes to, and of all that is no system call or clock read. `wants` may be NULL. */
int stream_next_wanted(struct stream *st, struct trace_event *event, trace_wants wants, const void *context,
                       struct drd_error *e);
/* Go to the record with this sequence number; 0 if the stream has fewer. */
int stream_seek(struct stream *st, uint64_t sequence, struct drd_error *e);
/* When one event was, ns; false: there is none, and `e` says so. */
bool stream_time(struct store *s, uint32_t process, uint64_t sequence, uint64_t *time, struct drd_error *e);
/* What decoding remembers after the record read last. */
const struct trace_state *stream_state(const struct stream *st);
/* Write the raw stream, payloads put back, to a descriptor; *bytes gets its length. */
bool stream_copy(struct store *s, uint32_t process, int fd, uint64_t *bytes, struct drd_error *e);

/* All streams of a run merged into one causal order: by time, and never a receive before its send, a child before its
 * fork, a thread of one process out of its order. Ties are broken by process and sequence. Constant memory. */
struct timeline;
struct timeline *timeline_open(struct store *s, struct drd_error *e);
void timeline_close(struct timeline *t);
int timeline_next(struct timeline *t, struct trace_event *event, struct drd_error *e); /* as stream_next */

/* "n2@4711" into out. Needs the processes as store_processes gave them. */
void event_name(const struct store_process *p, uint64_t sequence, char *out, size_t size);
/* Parse "n2@4711": fills process number and sequence. Errors say whether node or event is unknown. */
bool event_find(struct store *s, const char *name, uint32_t *process, uint64_t *sequence, struct drd_error *e);

/* Walk all pages, checksums and references. Calls `report` for every finding; returns the number of findings, -1 if it
 * could not be done. */
int store_check(struct store *s, void (*report)(void *context, const char *finding), void *context, struct drd_error *e);

#endif
