/* The facts about holds that `drd shrink` leaves in its run. */
#ifndef DRD_CAUSE_SHRUNK_H
#define DRD_CAUSE_SHRUNK_H

#define HOLDS_NEEDED_FACT "holds_needed" /* without any one of the holds, the run did not fail */
#define HOLDS_ALL_PROVED "passed"        /* its value if those runs did not fail in another way either */
#define HOLDS_OTHER_FACT "holds_other"   /* the line that another thread has to run during the last hold */

#endif
