#include "CRouters.h"

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>

// `IGDdatas_service`, `UPNPUrls` and `IGDdatas`, as in all versions of miniupnpc that are loaded here. Its headers describe only
// one version, and including them would make the optional library a build dependency.
struct service {
    char control[128], events[128], description[128], type[128];
};

struct starling_upnp {
    struct {
        char *control, *description, *common, *firewall, *root;
    } urls;
    struct {
        char element[128], base[128], presentation[128];
        int level;
        struct service common, first, second, firewall, scratch;
        char spare[1024];
    } data;
};

// Before you extend this range, compare the new version's headers with the structures and signatures in this file.
enum { OLDEST_API = 17, NEWEST_API = 21 };

static void *symbol(const char *name) {
    static void *_Atomic library;
    for (int version = NEWEST_API; !library && version >= OLDEST_API; version--) {
        char file[32];
        snprintf(file, sizeof file, "libminiupnpc.so.%d", version);
        library = dlopen(file, RTLD_NOW);
    }
    return library ? dlsym(library, name) : NULL;
}

typedef const char *text;

// The library's own failures are below zero.
static int result(int code) { return code < 0 ? ROUTER_SILENT : code; }

#define NUMBER(name, value) \
    char name[12];          \
    snprintf(name, sizeof name, "%u", (unsigned)(value))

int starling_upnp_find(bool ipv6, starling_upnp **found, char *local) {
    void *(*discover)(int, text, text, int, int, unsigned char, int *) = symbol("upnpDiscover");
    // The last two parameters came with version 18; earlier ones don't look at them.
    int (*choose)(void *, void *, void *, char *, int, char *, int) = symbol("UPNP_GetValidIGD");
    void (*release)(void *) = symbol("freeUPNPDevlist");
    if (!discover || !choose || !release) return ROUTER_NO_LIBRARY;
    int error = 0;
    void *devices = discover(2000, NULL, "", 0, ipv6, 2, &error);
    starling_upnp *router = devices ? calloc(1, sizeof *router) : NULL;
    char outer[ROUTER_ADDRESS_TEXT];
    if (router) choose(devices, &router->urls, &router->data, local, ROUTER_ADDRESS_TEXT, outer, sizeof outer);
    if (devices) release(devices);
    if (!router) return ROUTER_SILENT;
    if (!(ipv6 ? router->urls.firewall && *router->data.firewall.type : router->urls.control && *router->data.first.type)) {
        starling_upnp_free(router);
        return ROUTER_SILENT;
    }
    *found = router;
    return 0;
}

void starling_upnp_free(starling_upnp *router) {
    void (*release)(void *) = symbol("FreeUPNPUrls");
    if (release) release(&router->urls);
    free(router);
}

int starling_upnp_address(const starling_upnp *router, char *address) {
    int (*call)(text, text, char *) = symbol("UPNP_GetExternalIPAddress");
    return call ? result(call(router->urls.control, router->data.first.type, address)) : ROUTER_NO_LIBRARY;
}

int starling_upnp_map(const starling_upnp *router, bool tcp, const char *local, uint16_t port, uint16_t outer, uint32_t seconds) {
    int (*call)(text, text, text, text, text, text, text, text, text) = symbol("UPNP_AddPortMapping");
    if (!call) return ROUTER_NO_LIBRARY;
    NUMBER(inside, port);
    NUMBER(outside, outer);
    NUMBER(lease, seconds);
    return result(
        call(router->urls.control, router->data.first.type, outside, inside, local, "Starling", tcp ? "TCP" : "UDP", NULL, lease));
}

int starling_upnp_unmap(const starling_upnp *router, bool tcp, uint16_t outer) {
    int (*call)(text, text, text, text, text) = symbol("UPNP_DeletePortMapping");
    if (!call) return ROUTER_NO_LIBRARY;
    NUMBER(outside, outer);
    return result(call(router->urls.control, router->data.first.type, outside, tcp ? "TCP" : "UDP", NULL));
}

int starling_upnp_open(const starling_upnp *router, bool tcp, const char *local, uint16_t port, uint32_t seconds, uint16_t *pinhole) {
    int (*call)(text, text, text, text, text, text, text, text, char *) = symbol("UPNP_AddPinhole");
    if (!call) return ROUTER_NO_LIBRARY;
    NUMBER(inside, port);
    NUMBER(lease, seconds);
    char id[16] = "";
    int code = call(router->urls.firewall, router->data.firewall.type, "", "0", local, inside, tcp ? "6" : "17", lease, id);
    *pinhole = (uint16_t)atoi(id);
    return result(code);
}

int starling_upnp_close(const starling_upnp *router, uint16_t pinhole) {
    int (*call)(text, text, text) = symbol("UPNP_DeletePinhole");
    if (!call) return ROUTER_NO_LIBRARY;
    NUMBER(id, pinhole);
    return result(call(router->urls.firewall, router->data.firewall.type, id));
}
