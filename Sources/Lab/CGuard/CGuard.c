#define _GNU_SOURCE
#include "CGuard.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

enum { stack_bytes = 8 << 20, handler_stack_bytes = 64 << 10, polls_per_second = 10 };

struct run {
    void (*body)(void *);
    void *context;
    /// Gets one byte: 0, or a signal.
    int ending[2];
    /// For the handler, which has no other room after an overflow of the stack.
    char handler_stack[handler_stack_bytes];
};

static const int traps[] = {SIGILL, SIGTRAP, SIGSEGV, SIGBUS, SIGFPE, SIGABRT};
static struct sigaction earlier[NSIG];
static _Thread_local struct run *current;

static void end(struct run *run, char signal) {
    while (write(run->ending[1], &signal, 1) < 0 && errno == EINTR) {}
}

// A jump out of the handler would leave Swift's runtime with pointers into the frames that it skips. So the thread stays here.
static void trapped(int signal, siginfo_t *info, void *machine) {
    if (current) {
        end(current, (char)signal);
        for (;;) pause();
    }
    const struct sigaction *action = &earlier[signal];
    if (action->sa_flags & SA_SIGINFO) return action->sa_sigaction(signal, info, machine);
    sigaction(signal, action, NULL);
    raise(signal);
}

static void install(void) {
    struct sigaction action = {.sa_sigaction = trapped, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    for (size_t index = 0; index < sizeof traps / sizeof *traps; index++) {
        sigaction(traps[index], &action, &earlier[traps[index]]);
    }
}

static void *begin(void *argument) {
    struct run *run = argument;
    sigaltstack(&(stack_t){.ss_sp = run->handler_stack, .ss_size = handler_stack_bytes}, NULL);
    // The threads of Dispatch block signals, and new ones inherit that.
    sigset_t wanted;
    sigemptyset(&wanted);
    for (size_t index = 0; index < sizeof traps / sizeof *traps; index++) sigaddset(&wanted, traps[index]);
    pthread_sigmask(SIG_UNBLOCK, &wanted, NULL);
    current = run;
    run->body(run->context);
    current = NULL;
    end(run, 0);
    return NULL;
}

static time_t processor_seconds(pthread_t thread) {
    struct timespec used = {0};
#ifdef __linux__
    clockid_t clock;
    if (pthread_getcpuclockid(thread, &clock) == 0) clock_gettime(clock, &used);
#endif
    return used.tv_sec;
}

static int wait_for(struct run *run, pthread_t thread, int seconds) {
    struct pollfd ending = {.fd = run->ending[0], .events = POLLIN};
    for (long polls = 0; polls < 6L * seconds * polls_per_second; polls++) {
        char signal;
        if (poll(&ending, 1, 1000 / polls_per_second) == 1 && read(ending.fd, &signal, 1) == 1) return signal;
        if (processor_seconds(thread) >= seconds) break;
    }
    return guard_stuck;
}

int guard_run(void (*body)(void *), void *context, int seconds) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, install);
    struct run *run = malloc(sizeof *run);
    if (!run || pipe(run->ending) != 0) return free(run), guard_no_thread;
    run->body = body;
    run->context = context;
    pthread_t thread;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, stack_bytes);
    int result = pthread_create(&thread, &attributes, begin, run) == 0 ? wait_for(run, thread, seconds) : guard_no_thread;
    pthread_attr_destroy(&attributes);
    // It may still end, and write to the pipe.
    if (result == guard_stuck) return pthread_detach(thread), result;
    if (result == guard_returned) pthread_join(thread, NULL);
    close(run->ending[0]);
    close(run->ending[1]);
    if (result <= guard_returned) free(run);
    return result;
}
