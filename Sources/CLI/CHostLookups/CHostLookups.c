#define _GNU_SOURCE
#include "CHostLookups.h"

#include <dlfcn.h>
#include <netdb.h>

static host_lookup replacement;

void host_lookups_redirect(host_lookup lookup) { replacement = lookup; }

// Weak, so that a program can have an override of its own.
__attribute__((weak)) int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
    host_lookup lookup = replacement ? replacement : (host_lookup)dlsym(RTLD_NEXT, "getaddrinfo");
    return lookup(host, service, hints, found);
}
