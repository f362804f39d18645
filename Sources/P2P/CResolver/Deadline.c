#define _GNU_SOURCE
#include "Deadline.h"

#include <pthread.h>
#include <time.h>

void starling_resolver_run(void *(*lookup)(void *), void *context, int seconds) {
    struct timespec deadline;
    clock_gettime(CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += seconds;
    // The caller must outlive the thread, which uses its stack.
    int cancellation;
    pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancellation);
    pthread_t thread;
    if (pthread_create(&thread, NULL, lookup, context) == 0 && pthread_clockjoin_np(thread, NULL, CLOCK_MONOTONIC, &deadline) != 0) {
        pthread_cancel(thread);
        pthread_join(thread, NULL);
    }
    pthread_setcancelstate(cancellation, NULL);
}
