import StarlingLibC

enum ThreadPriority {
    /// Permanently lowers the current thread's priority (nice 10). It has no effect except on Linux.
    static func lower() {
        #if os(Linux)
            // PRIO_PROCESS, which is 0; Linux counts each thread as a process here (man 2 setpriority).
            _ = setpriority(0, 0, 10)
        #endif
    }
}
