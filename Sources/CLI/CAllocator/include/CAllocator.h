#pragma once

/// Lets glibc's allocator create at least 32 arenas, unless the environment sets their number. Call it before starting threads.
///
/// The default is 8 per core, which is fewer than a node has threads on a small machine. An event loop then shares an arena with a
/// low-priority worker, and waits for the arena's lock whenever that worker is preempted while holding it.
void allocator_use_arena_per_thread(void);
