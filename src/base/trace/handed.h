/* What a process tells the recorder about a memory access that ends it (shim/handover.c). */
#ifndef DRD_TRACE_HANDED_H
#define DRD_TRACE_HANDED_H

/* The first byte of the datagram. Decimal text follows: "PROCESS ADDRESS", and for a mapped file
 * " OFFSET SIZE FREE PATH", with -1 for a size that is not known. */
#define HANDED_FAULT 0xff
/* The run keeps the text after PROCESS as the fact "bad_access_PROCESS". */
#define HANDED_FAULT_FACT "bad_access_%u"

#endif
