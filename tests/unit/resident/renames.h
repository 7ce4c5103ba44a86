/* Gives the resident engine's C library other names, so that one program can have both it and glibc. */
#undef isalpha
#undef isdigit
#undef tolower
#define __errno_location own_errno_location
#define atoi own_atoi
#define close own_close
#define isalpha own_isalpha
#define isdigit own_isdigit
#define lseek own_lseek
#define memchr own_memchr
#define memcmp own_memcmp
#define memcpy own_memcpy
#define memmem own_memmem
#define memmove own_memmove
#define memrchr own_memrchr
#define memset own_memset
#define mmap own_mmap
#define open own_open
#define qsort own_qsort
#define snprintf own_snprintf
#define strcasestr own_strcasestr
#define strchr own_strchr
#define strcmp own_strcmp
#define strcspn own_strcspn
#define strlen own_strlen
#define strncasecmp own_strncasecmp
#define strncmp own_strncmp
#define strnlen own_strnlen
#define strpbrk own_strpbrk
#define strrchr own_strrchr
#define strsep own_strsep
#define strspn own_strspn
#define strstr own_strstr
#define strtod own_strtod
#define strtol own_strtol
#define strtoul own_strtoul
#define strtoull own_strtoull
#define tolower own_tolower
#define vasprintf own_vasprintf
#define vsnprintf own_vsnprintf
