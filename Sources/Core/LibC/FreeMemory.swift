/// Returns the allocator's free memory to the system. It calls `malloc_trim`, which only glibc has.
package func releaseFreeMemory() {
    guard let trim = dlsym(nil, "malloc_trim") else { return }
    _ = unsafeBitCast(trim, to: (@convention(c) (Int) -> Int32).self)(0)
}
