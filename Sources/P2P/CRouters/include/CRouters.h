// Asks the router to forward ports. libminiupnpc and libnatpmp are loaded at the first call, so that the program runs without them.
// All functions block. A `starling_upnp` is for one thread at a time.

#ifndef STARLING_CROUTERS_H
#define STARLING_CROUTERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Results below zero. One above zero is the router's own code for a refusal.
#define ROUTER_SILENT -1
#define ROUTER_NO_LIBRARY -2

// The room for an address as text.
#define ROUTER_ADDRESS_TEXT 64

// MARK: UPnP

typedef struct starling_upnp starling_upnp;

// Looks for an internet gateway device for two seconds. `local` gets the address at which it sees this machine.
int starling_upnp_find(bool ipv6, starling_upnp *_Nullable *_Nonnull found, char *_Nonnull local);
void starling_upnp_free(starling_upnp *_Nonnull router);
int starling_upnp_address(const starling_upnp *_Nonnull router, char *_Nonnull address);
int starling_upnp_map(
    const starling_upnp *_Nonnull router, bool tcp, const char *_Nonnull local, uint16_t port, uint16_t outer, uint32_t seconds);
int starling_upnp_unmap(const starling_upnp *_Nonnull router, bool tcp, uint16_t outer);
// Opens a port of the firewall for IPv6, or renews that.
int starling_upnp_open(
    const starling_upnp *_Nonnull router, bool tcp, const char *_Nonnull local, uint16_t port, uint32_t seconds,
    uint16_t *_Nonnull pinhole);
int starling_upnp_close(const starling_upnp *_Nonnull router, uint16_t pinhole);

// MARK: NAT-PMP

// `gateway` and `address` are in host byte order.
int starling_pmp_address(uint32_t gateway, uint32_t *_Nonnull address);
// `outer` and `seconds` are wishes, and get what the router grants. 0 seconds remove the mapping.
int starling_pmp_map(uint32_t gateway, bool tcp, uint16_t port, uint16_t *_Nonnull outer, uint32_t *_Nonnull seconds);

// MARK: Datagrams

// Opens a UDP socket to an IP address, from the address `source` if there is one. `local` gets its address. Returns it, or -1.
int starling_datagram_open(
    bool ipv6, const char *_Nonnull host, uint16_t port, const char *_Nullable source, char *_Nonnull local);
// Sends a request up to three times within two seconds. Returns the length of the response, or -1.
long starling_datagram_ask(int socket, const uint8_t *_Nonnull request, size_t length, uint8_t *_Nonnull response, size_t capacity);
void starling_datagram_close(int socket);
// Sends a datagram without blocking. `source` is one of this machine's addresses, with 4 or 16 bytes like those of the socket. If it
// is empty, the kernel chooses one.
bool starling_datagram_send(
    int socket, const uint8_t *_Nonnull source, size_t source_length, const void *_Nonnull destination, size_t destination_length,
    const uint8_t *_Nonnull bytes, size_t length);

// MARK: Routes

// Looks up the route to an address of 4 or 16 bytes, without sending a packet. Returns false if there is none. `gateway` and
// `source` have the same length, and are left unchanged if the route doesn't have them.
bool starling_route(
    const uint8_t *_Nonnull destination, size_t length, uint8_t *_Nonnull gateway, uint8_t *_Nonnull source,
    uint32_t *_Nonnull interface);

#endif
