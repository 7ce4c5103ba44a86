/* How a search starts `drd simulate`. An execve of drd takes as long as a small test, so the program lends its own
 * function for that command. Without one, and for a confined run, drd is started again. */
#ifndef DRD_EXPLORE_SIMULATOR_H
#define DRD_EXPLORE_SIMULATOR_H

/* `simulate` is called in a forked process, with the words after "drd". It returns the exit status. */
void explore_simulate_by(int (*simulate)(int argc, char **argv));

#endif
