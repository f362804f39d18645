#define _GNU_SOURCE
#include "CResolver.h"
#include "Deadline.h"

#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>

// By default, the C library waits 5 seconds for each name server that is down.
enum { TIMEOUT_SECONDS = 20 };

struct query {
    __typeof__(getaddrinfo) *function;
    const char *host, *service;
    const struct addrinfo *hints;
    struct addrinfo **found;
    int code, error;
};

// The C library closes a thread's resolver sockets when the thread exits, even by cancellation.
static void *look_up(void *context) {
    struct query *query = context;
    query->code = query->function(query->host, query->service, query->hints, query->found);
    query->error = errno;
    return NULL;
}

int starling_resolver_addresses(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
    // The executable's own `getaddrinfo` may lead back here.
    struct query query = {dlsym(RTLD_NEXT, "getaddrinfo"), host, service, hints, found, .code = EAI_AGAIN};
    // A statically linked program has no next definition.
    if (!query.function) query.function = getaddrinfo;
    starling_resolver_run(look_up, &query, TIMEOUT_SECONDS);
    if (query.code == EAI_SYSTEM) errno = query.error;
    return query.code;
}
