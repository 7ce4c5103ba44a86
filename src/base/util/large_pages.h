/* Where malloc(3) takes its memory from. */
#ifndef DRD_UTIL_LARGE_PAGES_H
#define DRD_UTIL_LARGE_PAGES_H

/* Have the heap in large pages, where the kernel has some: each time a program comes to a page that it has not yet
 * used, the kernel is asked, which takes longer in a virtual machine than to clear 4 KB. To be called before megabytes
 * are needed, and not before a fork: what the two write then is copied page by page. The second call does nothing. */
void large_pages_use(void);

#endif
