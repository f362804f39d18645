// Looks up TXT records with the system's resolver, which Swift can't call by itself: its state is a struct with unions.

#ifndef STARLING_CRESOLVER_H
#define STARLING_CRESOLVER_H

#include <stddef.h>
#include <stdint.h>

// Looks up the TXT records of a domain name. May block for as long as the system's timeouts allow.
//
// `server` is the IPv4 address of the name server in network byte order and `port` its port in host byte order; with port 0
// the system's own servers are asked. Writes each record as a length of 2 bytes, big-endian, and its strings joined. Returns
// the number of bytes written, 0 if there are no such records, or -1 if no server answered.
int starling_resolver_texts(
    const char *_Nonnull name, uint32_t server, uint16_t port, uint8_t *_Nonnull records, size_t capacity);

#endif
