/* How much a call writes into the program's memory where its request decides that, and not its row in calls.def.
 * Sources: the manual pages of each call, and the kernel's uapi headers. */
#include "shim/shim.h"
#include "trace/java.h"

#include <fcntl.h>
#include <linux/ethtool.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/if_bridge.h>
#include <linux/futex.h>
#include <linux/keyctl.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/ipc.h>
#include <sys/msg.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/uio.h>
#include <sys/user.h>

#define AS_RECORDED ((size_t)1 << 40) /* a replay knows the length from the record */

/* Requests whose number does not say how much they fill (ioctl(2)), or says something else. */
static const struct {
    uint32_t request, size;
} ioctl_sizes[] = {
    /* terminals: ioctl_tty(2) */
    {TCGETS, 36},
    {TCGETA, 18},
    {TIOCGLCKTRMIOS, 36},
    {TIOCGWINSZ, 8},
    {TIOCGPGRP, 4},
    {TIOCGSID, 4},
    {TIOCOUTQ, 4},
    {TIOCMGET, 4},
    {TIOCGETD, 4},
    {TIOCGSOFTCAR, 4},
    {TIOCGSERIAL, 72},
    {0x545d /* TIOCGICOUNT */, 80},
    {0x5441 /* TIOCGPTPEER */, 0},
    /* any descriptor */
    {FIONREAD, 4},
    {FIOQSIZE, 8},
    {FIOGETOWN, 4},
    {2 /* FIGETBSZ */, 4},
    {1 /* FIBMAP */, 4},
    /* sockets: socket(7), tcp(7), netdevice(7) */
    {SIOCGPGRP, 4},
    {SIOCATMARK, 4},
    {0x8906 /* SIOCGSTAMP */, 16},
    {0x8907 /* SIOCGSTAMPNS */, 16},
    {0x894b /* SIOCOUTQNSD */, 4},
    {SIOCGIFCONF, sizeof(struct ifconf)},
    {SIOCGARP, 68},
    {SIOCGRARP, 68},
    {SIOCSIFNAME, 0},
    {SIOCADDRT, 0},
    {SIOCDELRT, 0},
    /* tun: a struct ifreq, whatever the number says */
    {0x400454ca /* TUNSETIFF */, sizeof(struct ifreq)},
    {0x800454d2 /* TUNGETIFF */, sizeof(struct ifreq)},
    /* disks */
    {0x0301 /* HDIO_GETGEO */, 16},
    {0x125e /* BLKROGET */, 4},
    {0x1260 /* BLKGETSIZE */, 8},
    {0x1263 /* BLKRAGET */, 8},
    {0x1265 /* BLKFRAGET */, 8},
    {0x1267 /* BLKSECTGET */, 2},
    {0x1268 /* BLKSSZGET */, 4},
    {0x1278 /* BLKIOMIN */, 4},
    {0x1279 /* BLKIOOPT */, 4},
    {0x127a /* BLKALIGNOFF */, 4},
    {0x127b /* BLKPBSZGET */, 4},
    {0x127c /* BLKDISCARDZEROES */, 4},
    {0x127e /* BLKROTATIONAL */, 2},
    {0x4c03 /* LOOP_GET_STATUS */, 168},
    {0x4c05 /* LOOP_GET_STATUS64 */, 232},
    /* the console, namespaces */
    {0x4b33 /* KDGKBTYPE */, 1},
    {0x4b3b /* KDGETMODE */, 4},
    {0x4b44 /* KDGKBMODE */, 4},
    {0x5600 /* VT_OPENQRY */, 4},
    {0x5601 /* VT_GETMODE */, 8},
    {0x5603 /* VT_GETSTATE */, 6},
    {0xb704 /* NS_GET_OWNER_UID */, 4},
};

static size_t ioctl_size(uint32_t request)
{
    for (size_t i = 0; i < sizeof ioctl_sizes / sizeof *ioctl_sizes; i++)
        if (ioctl_sizes[i].request == request)
            return ioctl_sizes[i].size;
    if ((request & 0xffffff00) == 0x8900 || (request & 0xffffff00) == 0x8b00) /* sockios.h, wireless.h */
        return sizeof(struct ifreq);
    bool is_filled = request >> 30 & 2; /* _IOC_READ: asm-generic/ioctl.h */
    return is_filled ? request >> 16 & 0x3fff : 0;
}

static size_t fcntl_size(int command)
{
    switch (command) {
    case F_GETLK:
    case F_OFD_GETLK: return sizeof(struct flock);
    case F_GETOWN_EX:
    case 17 /* F_GETOWNER_UIDS */:
    case F_GET_RW_HINT:
    case F_GET_FILE_RW_HINT: return 8;
    default: return 0;
    }
}

static size_t prctl_size(const long a[6], int index)
{
    if (index == 4) /* PR_SCHED_CORE, PR_SCHED_CORE_GET: the cookie */
        return (int)a[0] == 62 && a[1] == 0 ? 8 : 0;
    switch ((int)a[0]) {
    case PR_GET_NAME: return 16;
    case PR_GET_PDEATHSIG:
    case PR_GET_UNALIGN:
    case PR_GET_FPEMU:
    case PR_GET_FPEXC:
    case PR_GET_ENDIAN:
    case PR_GET_CHILD_SUBREAPER:
    case PR_GET_TSC: return 4;
    case PR_GET_TID_ADDRESS: return 8;
    case JAVA_CALL:
    case JAVA_THROW_CALL:
    case 0x41555856 /* PR_GET_AUXV */: return (size_t)a[2];
    default: return 0;
    }
}

static size_t semaphores_size(long id)
{
    struct semid_ds set;
    if (shim_world == WORLD_TRACE)
        return AS_RECORDED;
    return RAW(SYS_semctl, id, 0, IPC_STAT, &set) < 0 ? 0 : set.sem_nsems * 2;
}

/* sysvipc(7). The numbers of *_STAT_ANY are newer than some headers. */
static size_t ipc_size(const struct call *call)
{
    const long *a = call->arg;
    int command = (int)(call->nr == SYS_semctl ? a[2] : a[1]) & ~0x100 /* IPC_64 */;
    if (call->nr == SYS_shmctl)
        return command == IPC_STAT || command == SHM_STAT || command == 15 ? sizeof(struct shmid_ds)
               : command == IPC_INFO                                       ? 72
               : command == SHM_INFO                                       ? 48
                                                                           : 0;
    if (call->nr == SYS_msgctl)
        return command == IPC_STAT || command == 11 || command == 13 ? sizeof(struct msqid_ds)
               : command == IPC_INFO || command == 12                ? 32
                                                                     : 0;
    if (command == GETALL)
        return semaphores_size(a[0]);
    return command == IPC_STAT || command == 18 || command == 20 ? sizeof(struct semid_ds)
           : command == IPC_INFO || command == 19                ? 40
                                                                 : 0;
}

static size_t ptrace_size(const long a[6], long result)
{
    switch (a[0]) {
    case PTRACE_PEEKTEXT:
    case PTRACE_PEEKDATA:
    case PTRACE_PEEKUSER:
    case PTRACE_GETEVENTMSG:
    case PTRACE_GETSIGMASK: return 8;
    case PTRACE_GETREGS: return sizeof(struct user_regs_struct);
    case PTRACE_GETFPREGS: return sizeof(struct user_fpregs_struct);
    case PTRACE_GETSIGINFO: return sizeof(siginfo_t);
    case PTRACE_GETREGSET:
    case PTRACE_SETREGSET: return sizeof(struct iovec); /* with the length that counted */
    case 25 /* PTRACE_GET_THREAD_AREA */: return 16;
    case 0x4209 /* PTRACE_PEEKSIGINFO */: return result > 0 ? (size_t)result * sizeof(siginfo_t) : 0;
    case 0x420c /* PTRACE_SECCOMP_GET_FILTER */: return result > 0 ? (size_t)result * 8 : 0;
    case 0x420d /* PTRACE_SECCOMP_GET_METADATA */:
    case 0x420f /* PTRACE_GET_RSEQ_CONFIGURATION */:
    case 0x4211 /* PTRACE_GET_SYSCALL_USER_DISPATCH_CONFIG */: return result > 0 ? (size_t)result : (size_t)a[2];
    case 0x420e /* PTRACE_GET_SYSCALL_INFO */: return result < a[2] ? (size_t)result : (size_t)a[2];
    default: return 0;
    }
}

static size_t handle_size(const long a[6])
{
    uint32_t bytes;
    return shim_copy(&bytes, (const void *)a[2], sizeof bytes) ? 0 : 8ul + bytes; /* struct file_handle */
}

/* quotactl(2): the command stands above the kind of quota. */
static size_t quota_size(const struct call *call)
{
    switch ((uint32_t)call->arg[call->nr == SYS_quotactl ? 0 : 1] >> 8) {
    case 0x800004 /* Q_GETFMT */: return 4;
    case 0x800005 /* Q_GETINFO */: return 24;
    case 0x800007 /* Q_GETQUOTA */: return 72;
    case 0x800009 /* Q_GETNEXTQUOTA */: return 80;
    default: return 0;
    }
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static bool key_is_told(int operation)
{
    return operation == KEYCTL_READ || operation == KEYCTL_DESCRIBE || operation == KEYCTL_GET_SECURITY ||
           operation == KEYCTL_DH_COMPUTE;
}

/* keyctl(2): most operations fill their third argument, these another one. */
static size_t key_behind(const long a[6], long result, void **at)
{
    *at = (void *)a[4];
    switch ((int)a[0]) {
    case KEYCTL_CAPABILITIES: *at = (void *)a[1]; return (size_t)a[2];
    case KEYCTL_PKEY_QUERY: return sizeof(struct keyctl_pkey_query);
    case KEYCTL_PKEY_ENCRYPT:
    case KEYCTL_PKEY_DECRYPT:
    case KEYCTL_PKEY_SIGN: return result > 0 ? (size_t)result : 0;
    default: return 0;
    }
}

size_t written_size(const struct call *call, int index, long result)
{
    const long *a = call->arg;
    size_t count = result > 0 ? (size_t)result : 0;
    switch (call->nr) {
    case SYS_ioctl: return ioctl_size((uint32_t)a[1]);
    case SYS_fcntl: return fcntl_size((int)a[1]);
    case SYS_prctl: return prctl_size(a, index);
    case SYS_shmctl:
    case SYS_msgctl:
    case SYS_semctl: return ipc_size(call);
    case SYS_ptrace: return ptrace_size(a, result);
    case SYS_mincore: return ((size_t)a[1] + 4095) / 4096;
    case SYS_name_to_handle_at: return index == 3 ? 4 : result < 0 ? 4 : handle_size(a);
    case SYS_perf_event_open: return result == -E2BIG ? 8 : 0; /* how large its struct is, behind the type */
    case SYS_sched_setattr: return result == -E2BIG ? 4 : 0;
    case SYS_recvmmsg: return 16; /* what was left of the time */
    case SYS_quotactl:
    case SYS_quotactl_fd: return quota_size(call);
    case SYS_bpf: return smaller((size_t)a[2], 4096);
    case SYS_move_pages: return (size_t)a[1] * 4;
    case SYS_seccomp: return (int)a[0] == 3 /* SECCOMP_GET_NOTIF_SIZES */ ? 6 : 0;
    case SYS_keyctl: return key_is_told((int)a[0]) ? smaller(count, (size_t)a[3]) : 0;
    default: return 0;
    }
}

/* bpf(2): a struct with one number or pointer every eight bytes. */
static size_t bpf_behind(const long a[6], void **at)
{
    enum { LOOKUP = 1, NEXT_KEY = 4, INFO = 15, QUERY = 16, LOOKUP_AND_DELETE = 21 };
    uint64_t word[4] = {0};
    uint32_t info[5] = {0}; /* of a map: type, number, size of a key, of a value */
    struct {
        uint32_t fd, length;
        uint64_t at;
    } question = {.length = sizeof info, .at = (uint64_t)(uintptr_t)info};
    if (shim_copy(word, (const void *)a[1], smaller(sizeof word, (size_t)a[2])))
        return 0;
    *at = (void *)word[a[0] == INFO ? 1 : 2];
    if (a[0] == INFO)
        return word[0] >> 32;
    if (a[0] == QUERY)
        return (uint32_t)word[3] * 4ul;
    if (a[0] != LOOKUP && a[0] != NEXT_KEY && a[0] != LOOKUP_AND_DELETE)
        return 0;
    if (shim_world == WORLD_TRACE)
        return AS_RECORDED;
    question.fd = (uint32_t)word[0];
    return RAW(SYS_bpf, INFO, &question, sizeof question) ? 0 : info[a[0] == NEXT_KEY ? 2 : 3];
}

/* What SIOCETHTOOL fills stands behind its struct ifreq: linux/ethtool.h. Few commands tell more than one number. */
static size_t ethtool_behind(const long a[6], void **at)
{
    struct ifreq request;
    struct ethtool_link_settings told;
    if (shim_copy(&request, (const void *)a[2], sizeof request) || shim_copy(&told, request.ifr_data, 8))
        return 0;
    *at = request.ifr_data;
    switch (told.cmd) {
    case ETHTOOL_GSET: return sizeof(struct ethtool_cmd);
    case ETHTOOL_GDRVINFO: return sizeof(struct ethtool_drvinfo);
    case ETHTOOL_GLINKSETTINGS:
        if (shim_copy(&told, request.ifr_data, sizeof told))
            return 0;
        return sizeof told + (told.link_mode_masks_nwords > 0 ? 12u * (unsigned)told.link_mode_masks_nwords : 0);
    default: return sizeof(struct ethtool_value);
    }
}

/* Where a struct that was filled names a buffer which was filled as well. */
size_t written_behind(const struct call *call, long result, void **at)
{
    const long *a = call->arg;
    if (call->nr == SYS_keyctl)
        return key_behind(a, result, at);
    if (call->nr == SYS_bpf)
        return bpf_behind(a, at);
    if (call->nr == SYS_prctl && (int)a[0] == PR_SET_MM && a[1] == PR_SET_MM_MAP_SIZE) {
        *at = (void *)a[2];
        return 4;
    }
    if (call->nr == SYS_ioctl && a[1] == SIOCETHTOOL)
        return ethtool_behind(a, at);
    if (call->nr == SYS_ioctl && (uint32_t)a[1] == FS_IOC_FIEMAP) {
        struct fiemap list;
        *at = (void *)(a[2] + (long)sizeof list);
        return shim_copy(&list, (const void *)a[2], sizeof list) || !list.fm_extent_count
                   ? 0
                   : list.fm_mapped_extents * sizeof(struct fiemap_extent);
    }
    if (call->nr == SYS_ioctl && a[1] == SIOCGIFBR) {
        long request[2]; /* what is asked for, and where it goes: br_ioctl_deviceless_stub in the kernel's
                            net/bridge/br_ioctl.c */
        if (shim_copy(request, (const void *)a[2], sizeof request) || request[0] != BRCTL_GET_BRIDGES || result <= 0)
            return 0;
        *at = (void *)request[1];
        return (size_t)result * sizeof(int);
    }
    if (call->nr == SYS_ioctl && a[1] == SIOCGIFCONF) {
        struct ifconf list;
        if (shim_copy(&list, (const void *)a[2], sizeof list) || !list.ifc_buf)
            return 0;
        *at = list.ifc_buf;
        return (size_t)list.ifc_len;
    }
    if (call->nr == SYS_ptrace && a[0] == 30 /* PTRACE_ARCH_PRCTL */ && (a[3] == 0x1003 || a[3] == 0x1004)) {
        /* ARCH_GET_FS, ARCH_GET_GS: x86-64 alone has this request */
        *at = (void *)a[2];
        return 8;
    }
    if (call->nr == SYS_ptrace && a[0] == PTRACE_GETREGSET) {
        struct iovec registers;
        if (shim_copy(&registers, (const void *)a[3], sizeof registers))
            return 0;
        *at = registers.iov_base;
        return registers.iov_len;
    }
    return 0;
}

/* Of calls that fail: what was left of a wait (nanosleep(2), select(2)), or how much room it takes. */
HOT bool written_by_failure(const struct call *call, long result)
{
    switch (call->nr) {
    case SYS_nanosleep:
    case SYS_clock_nanosleep: return result == -EINTR;
    case SYS_ppoll:
    case SYS_pselect6:
    case SYS_select: return true; /* whatever was wrong: poll_select_finish in the kernel's fs/select.c */
    case SYS_name_to_handle_at: return result == -EOVERFLOW;
    case SYS_perf_event_open:
    case SYS_sched_setattr: return result == -E2BIG;
    case SYS_getsockopt: return result == -EFAULT; /* the length is written first */
    default: return false;
    }
}

/* The tables of packet filters: whoever replaces one gets the counters of the one before, where its struct says so.
 * Each begins with a name of 32 bytes; struct ipt_replace, arpt_replace and ebt_replace of the kernel's uapi headers.
 */
static const struct {
    int level, option;
    size_t count, counters; /* where in the struct they stand */
} filter_tables[] = {
    {SOL_IP, 64 /* IPT_SO_SET_REPLACE */, 84, 88},
    {SOL_IP, 96 /* ARPT_SO_SET_REPLACE */, 68, 72},
    {SOL_IP, 128 /* EBT_SO_SET_ENTRIES */, 96, 104},
    {SOL_IPV6, 64 /* IP6T_SO_SET_REPLACE */, 84, 88},
};

void written_note(const struct call *call, long result)
{
    const long *a = call->arg;
    for (size_t i = 0; i < sizeof filter_tables / sizeof *filter_tables && !result; i++) {
        uint32_t count;
        const void *counters;
        if ((int)a[1] != filter_tables[i].level || (int)a[2] != filter_tables[i].option ||
            shim_copy(&count, (const char *)a[3] + filter_tables[i].count, sizeof count) ||
            shim_copy(&counters, (const char *)a[3] + filter_tables[i].counters, sizeof counters))
            continue;
        const size_t length = count * 16ul; /* packets and bytes */
        uint8_t *p = length && counters ? stream_event(TRACE_MAPPED, 2, length) : NULL;
        if (p)
            stream_publish(put_bytes(pack_int(p, (int64_t)(uintptr_t)counters), counters, length));
        return;
    }
}
