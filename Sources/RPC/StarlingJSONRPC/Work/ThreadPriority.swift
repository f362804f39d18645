import StarlingLibC

enum ThreadPriority {
    /// Gives the other threads of the machine precedence over this one, for good. Without effect where the system has no priority for a
    /// single thread.
    static func lower() {
        #if os(Linux)
            // PRIO_PROCESS, which is 0; Linux counts each thread as a process here (man 2 setpriority).
            _ = setpriority(0, 0, 10)
        #endif
    }
}
