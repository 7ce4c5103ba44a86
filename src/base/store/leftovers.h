/* Files in the store that are no runs of it: by-products, and the unfinished work of commands that were killed. */
#ifndef DRD_STORE_LEFTOVERS_H
#define DRD_STORE_LEFTOVERS_H

void leftovers_sweep(void); /* spares those of running commands */

#endif
