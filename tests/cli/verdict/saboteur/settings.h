/* The defaults of raft.c. Each can be changed with -D. */
#ifndef BUG
#define BUG NO_BUG
#endif
#ifndef LINE_FORMAT /* of the state lines; "": there are none */
#define LINE_FORMAT ""
#endif
#ifndef COPY_FORMAT /* of their copies in a second output */
#define COPY_FORMAT ""
#endif
#ifndef PRINTS_COMMIT
#define PRINTS_COMMIT 1
#endif
#ifndef PRINTS_COMMANDS
#define PRINTS_COMMANDS 1
#endif
#ifndef RELEASES /* the commands of old entries */
#define RELEASES 0
#endif
#ifndef ELECTS
#define ELECTS 1
#endif
#ifndef SECOND_CLUSTER /* a correct one, beside the first */
#define SECOND_CLUSTER 0
#endif
#ifndef SECOND_TEST /* a correct cluster with the same ids, after the first */
#define SECOND_TEST 0
#endif
