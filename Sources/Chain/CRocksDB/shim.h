#include <fcntl.h>
#include <rocksdb/c.h>
#include <unistd.h>

#ifdef __linux__
#include <sys/syscall.h>
#endif

/// Two paths change places in one step: renameat2 with RENAME_EXCHANGE, which Glibc's headers hide from Swift. Returns 0 if they did; some
/// file systems can't do it.
static inline int exchange_paths(const char *path, const char *other) {
#ifdef SYS_renameat2
    return (int)syscall(SYS_renameat2, AT_FDCWD, path, AT_FDCWD, other, 2);
#else
    return -1;
#endif
}
