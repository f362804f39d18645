import ArgumentParser
import Foundation
import StarlingCommandSupport
import StarlingFiles
import StarlingRocksStore

/// The memory and file descriptors of a node's database.
struct CacheOptions: ParsableArguments {
    private static let range: ClosedRange<Int> = 8...1 << 20
    private static let memory: Int = Int(clamping: ProcessInfo.processInfo.physicalMemory)

    @Option(
        "cache", value: "MiB",
        help: "Size of the database's read cache in MiB, at least 8. Default: 2048 on a public network, limited to "
            + "an eighth of the system's memory; otherwise 64.")
    var cache: Int?

    func validate() throws {
        guard cache.map(Self.range.contains) ?? true else {
            throw ValidationError("--cache must be \(Self.range.lowerBound) to \(Self.range.upperBound) (MiB)")
        }
    }

    /// Non-nil if `--cache` exceeds the system's memory, to which `options` limits it.
    var warning: String? {
        guard let cache, cache << 20 > Self.memory else { return nil }
        return "--cache \(cache) (MiB) exceeds the system's memory, and is limited to \(Self.memory >> 20); "
            + "lower it, or the node will run out of memory as the cache fills"
    }

    /// - Parameter isClusterMember: whether many nodes share this machine.
    func options(isPublic: Bool, isClusterMember: Bool) -> RocksOptions {
        var options: RocksOptions = RocksOptions()
        let standard: Int = isPublic ? max(options.cacheBytes, min(2_048 << 20, Self.memory / 8)) : options.cacheBytes
        // The row cache reserves its address space at once, so a mistaken value would fail during startup.
        options.cacheBytes = cache.map { min($0 << 20, Self.memory) } ?? standard
        options.writeBufferBytes = max(options.writeBufferBytes, min(256 << 20, options.cacheBytes / 8))
        if !isClusterMember {
            options.backgroundThreads = Int32(min(8, max(2, ProcessInfo.processInfo.activeProcessorCount / 2)))
        }
        // Most descriptors are left to connections.
        let files: Int32 = max(16, Int32(clamping: FileDescriptors.limit / 4))
        options.maxOpenFiles = min(files, isClusterMember ? options.maxOpenFiles : 16_384)
        return options
    }
}
