#include "CAllocator.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifdef __GLIBC__
#include <malloc.h>

enum { default_arenas_per_core = 8, min_arenas = 32 };

void allocator_use_arena_per_thread(void) {
    const char *tunables = getenv("GLIBC_TUNABLES");
    if (getenv("MALLOC_ARENA_MAX") || (tunables && strstr(tunables, "glibc.malloc.arena_max"))) return;
    if (default_arenas_per_core * sysconf(_SC_NPROCESSORS_ONLN) < min_arenas) mallopt(M_ARENA_MAX, min_arenas);
}
#else
void allocator_use_arena_per_thread(void) {}
#endif
