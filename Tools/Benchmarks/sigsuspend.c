// Preloaded into the program whose instructions counts.py counts. valgrind 3.19 writes into the mask that sigsuspend is given, and
// libdispatch gives it a constant, in every program with an async main. This passes a copy.
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

int sigsuspend(const sigset_t *mask) {
    sigset_t copy = *mask;
    return (int)syscall(SYS_rt_sigsuspend, &copy, _NSIG / 8);
}
