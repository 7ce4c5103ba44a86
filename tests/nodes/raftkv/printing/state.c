/* Makes raftkv print its state. The linker puts these functions in front of raftkv's own. */
#include <inttypes.h>
#include <stdio.h>

#include "raft.h"

static void state_print(void)
{
    const int role = raft.role == CANDIDATE && raft.pre_vote ? FOLLOWER : (int)raft.role;
    printf("DRD state id=s%" PRIu64 " term=%" PRIu64 " vote=s%" PRIu64 " role=%c commit=%" PRIu64, raft.id, raft.term,
           raft.voted_for, "FCL"[role], raft.commit);
    printf(" snapshot=%" PRIu64 ":%" PRIu64 " log=", raft_log.base_index, raft_log.base_term);
    for (uint64_t index = raft_log.base_index + 1; index <= raft_log.last; index++) {
        const struct entry *e = log_entry(index);
        printf("%" PRIu64 ":%" PRIx64 " ", e->term, checksum(CHECKSUM_START, e->content, e->length));
    }
    printf("\n");
    fflush(stdout);
}

typeof(raft_start) __real_raft_start, __wrap_raft_start;
typeof(vote_save) __real_vote_save, __wrap_vote_save;
typeof(log_sync) __real_log_sync, __wrap_log_sync;
typeof(message_send) __real_message_send, __wrap_message_send;
typeof(kv_apply) __real_kv_apply, __wrap_kv_apply;

void __wrap_raft_start(void)
{
    __real_raft_start();
    state_print();
}

void __wrap_vote_save(void)
{
    state_print();
    __real_vote_save();
}

/* The file has these entries before the line has them. */
void __wrap_log_sync(void)
{
    __real_log_sync();
    state_print();
}

void __wrap_message_send(uint64_t to, enum wire_type type, unsigned flags, uint64_t term, const void *body,
                         size_t length)
{
    state_print();
    __real_message_send(to, type, flags, term, body, length);
}

struct outcome __wrap_kv_apply(uint64_t index, const struct entry *entry)
{
    state_print();
    return __real_kv_apply(index, entry);
}
