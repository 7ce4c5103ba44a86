/* Of structs that the kernel has otherwise on each processor. */
#ifndef DRD_TRACE_SIZES_H
#define DRD_TRACE_SIZES_H

#ifdef __aarch64__
#define STAT_BYTES 128       /* struct stat */
#define EPOLL_EVENT_BYTES 16 /* struct epoll_event */
#else
#define STAT_BYTES 144
#define EPOLL_EVENT_BYTES 12
#endif

#endif
