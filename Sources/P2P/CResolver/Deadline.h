#pragma once

// Calls `lookup` on a new thread, and cancels that thread after `seconds`. When this returns, the thread has exited, or couldn't be
// created. `lookup` may stop at any blocking call, so it must not call Swift, and may lose the buffers that it holds.
//
// The C library repeats a truncated query over TCP, where it has no timeout and ignores signals. Only cancellation ends that wait.
void starling_resolver_run(void *(*lookup)(void *), void *context, int seconds);
