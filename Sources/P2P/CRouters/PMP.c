#include "CRouters.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <poll.h>
#include <sys/time.h>

// `natpmp_t` and `natpmpresp_t` of libnatpmp.so.1. Including natpmp.h would make the optional library a build dependency.
typedef struct {
    int socket;
    in_addr_t gateway;
    int has_pending_request;
    unsigned char pending_request[12];
    int pending_request_length;
    int try_number;
    struct timeval retry_time;
} client;

typedef struct {
    uint16_t type, code;
    uint32_t epoch;
    union {
        uint32_t address;
        struct {
            uint16_t port, outer;
            uint32_t seconds;
        };
    };
} response;

enum { TRY_AGAIN = -100, UDP = 1, TCP = 2 };

static void *symbol(const char *name) {
    static void *library;
    if (!library) library = dlopen("libnatpmp.so.1", RTLD_NOW);
    return library ? dlsym(library, name) : NULL;
}

// Asks for the address if `protocol` is 0, otherwise for a mapping. The library would go on for two minutes.
static int ask(uint32_t gateway, int protocol, uint16_t port, uint16_t outer, uint32_t seconds, response *answer) {
    int (*begin)(client *, int, uint32_t) = symbol("initnatpmp");
    int (*ask_address)(client *) = symbol("sendpublicaddressrequest");
    int (*ask_mapping)(client *, int, uint16_t, uint16_t, uint32_t) = symbol("sendnewportmappingrequest");
    int (*receive)(client *, response *) = symbol("readnatpmpresponseorretry");
    int (*end)(client *) = symbol("closenatpmp");
    if (!begin || !ask_address || !ask_mapping || !receive || !end) return ROUTER_NO_LIBRARY;
    client state = {.socket = -1};
    int code = begin(&state, 1, htonl(gateway));
    if (code == 0 && (protocol ? ask_mapping(&state, protocol, port, outer, seconds) : ask_address(&state)) > 0) {
        code = TRY_AGAIN;
        for (int round = 0; round < 20 && code == TRY_AGAIN; round++) {
            poll(&(struct pollfd){.fd = state.socket, .events = POLLIN}, 1, 100);
            code = receive(&state, answer);
        }
    } else {
        code = TRY_AGAIN;
    }
    if (state.socket >= 0) end(&state);
    return code == 0 ? 0 : answer->code > 0 ? answer->code : ROUTER_SILENT;
}

int starling_pmp_address(uint32_t gateway, uint32_t *address) {
    response answer = {0};
    int code = ask(gateway, 0, 0, 0, 0, &answer);
    *address = ntohl(answer.address);
    return code;
}

int starling_pmp_map(uint32_t gateway, bool tcp, uint16_t port, uint16_t *outer, uint32_t *seconds) {
    response answer = {0};
    int code = ask(gateway, tcp ? TCP : UDP, port, *outer, *seconds, &answer);
    if (code == 0) *outer = answer.outer, *seconds = answer.seconds;
    return code;
}
