/* What the name of a field suggests, by the table in names.def. A name is only a hint: learn.h confirms it. */
#ifndef DRD_MEANING_NAMES_H
#define DRD_MEANING_NAMES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Best first. A vague name is common in other code too, or only has a telling word in it. GRADE_NEVER also means that
 * no row fits. */
enum grade { GRADE_USUAL, GRADE_RARE, GRADE_VAGUE, GRADE_NEVER };

enum meaning {
    MEANS_TERM,
    MEANS_VOTE,
    MEANS_VOTE_TERM,
    MEANS_COMMIT,
    MEANS_ID,
    MEANS_GROUP,
    MEANS_ROLE,
    MEANS_STOPPED,
    MEANS_RUNNING,
    MEANS_BASE, /* counts the entries that a snapshot has replaced */
    MEANS_BASE_TERM,
    MEANS_LAST, /* the index of the last entry */
    MEANS_LAST_TERM,
    MEANS_LOCK,
    MEANS_LOG,
    MEANS_LOG_MAP,
    MEANS_STORAGE,
    MEANS_MEMBERS,
    MEANINGS, /* of a node's fields. The further ones help to find those. */

    MEANS_LEADS,    /* a flag for the role */
    MEANS_STANDS,   /* a flag for a candidate */
    MEANS_ADDRESS,  /* may tell the nodes apart, although it is not called an id */
    MEANS_QUEUE,    /* has entries, but is not the log */
    MEANS_SNAPSHOT, /* a base that is the snapshot's last index */
    MEANS_FIRST,    /* a base that is the index of the first element */
    MEANS_LENGTH,   /* the used elements of an array */
    MEANS_ENTRY_TERM,
    MEANS_ENTRY_INDEX,
    MEANS_FOLLOWER,
    MEANS_CANDIDATE,
    MEANS_LEADER,
    MEANS_LEARNER,
    MEANS_PART,    /* of the node. Other pointers lead to neighbours and owners. */
    MEANS_FOREIGN, /* The term or id in such a struct is not the node's. */
    MEANS_OUTSIDE, /* What is behind such a field is no part of the consensus. */
    MEANINGS_ALL
};

/* What a field of a message says, or a word in the message's name. */
enum saying {
    SAYS_TERM,
    SAYS_PREV_INDEX,
    SAYS_PREV_TERM,
    SAYS_LAST_INDEX,
    SAYS_LAST_TERM,
    SAYS_SNAPSHOT_INDEX,
    SAYS_SNAPSHOT_TERM,
    SAYS_COMMIT,
    SAYS_MATCH,
    SAYS_INDEX,
    SAYS_GRANTED, /* From here on the values are booleans. */
    SAYS_SUCCESS,
    SAYS_PRE_VOTE,
    SAYS_DONE,
    SAYS_OUTCOME,
    SAYS_CANDIDATE, /* From here on the values are only compared. */
    SAYS_LEADER,
    SAYS_SENDER,
    SAYS_RECEIVER,
    SAYS_CALL,
    SAYS_GROUP,
    SAYS_TAG,
    SAYS_ENTRIES, /* From here on there are no values. */
    SAYS_LOCAL,   /* a part of an entry that each node may set itself */
    SAYS_WORD_VOTE,
    SAYS_WORD_PRE_VOTE,
    SAYS_WORD_APPEND,
    SAYS_WORD_SNAPSHOT,
    SAYS_WORD_REQUEST,
    SAYS_WORD_REPLY,
    SAYINGS
};
#define SAYS(saying) (UINT32_C(1) << SAYS_##saying)

#define SIMPLE_NAME 64 /* bytes of a simplified name, with its end */

/* As the table compares it. The other functions also accept the original. */
void name_simplify(const char *name, char out[SIMPLE_NAME]);

enum grade name_grade(const char *name, enum meaning m);
bool name_is_usual(const char *name, enum meaning m);
bool name_suggests(const char *name, enum meaning m); /* with any grade */
/* The best grade for one of the sayings, which are bits. */
enum grade name_says(const char *name, uint32_t sayings);

#endif
