#pragma once

/// What `guard_run` returns, beside the number of a signal.
enum {
    guard_returned = 0,
    /// The body hasn't returned in time. Its thread goes on.
    guard_stuck = -1,
    /// There is no room for a thread; the body hasn't run.
    guard_no_thread = -2,
};

/// Runs `body` on a thread of its own, and waits for it.
///
/// If the body traps, the process goes on, and the result is the signal. That thread then sleeps for ever, and nothing that it holds
/// is released. Traps of other threads are handled as before.
///
/// - Parameter seconds: the processor time that the body may take. It may wait for six times as long.
int guard_run(void (*_Nonnull body)(void *_Nonnull), void *_Nonnull context, int seconds);
