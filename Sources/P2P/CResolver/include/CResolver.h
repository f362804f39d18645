// Blocking DNS lookups with the system's resolver, each with a time limit.

#ifndef STARLING_CRESOLVER_H
#define STARLING_CRESOLVER_H

#include <stddef.h>
#include <stdint.h>

// Including netdb.h here would hide its constants from Swift files that import only Glibc.
struct addrinfo;

// Looks up the TXT records of a domain name. Fails after 10 seconds.
//
// `server` is the IPv4 address of the name server in network byte order and `port` its port in host byte order; with port 0
// the system's own servers are asked. Writes each record as a length of 2 bytes, big-endian, and its strings joined. Returns
// the number of bytes written, 0 if there are no such records, or -1 if no server answered.
int starling_resolver_texts(
    const char *_Nonnull name, uint32_t server, uint16_t port, uint8_t *_Nonnull records, size_t capacity);

// Calls `getaddrinfo`, but fails with `EAI_AGAIN` after 20 seconds.
int starling_resolver_addresses(
    const char *_Nullable host, const char *_Nullable service, const struct addrinfo *_Nullable hints,
    struct addrinfo *_Nullable *_Nonnull found);

#endif
