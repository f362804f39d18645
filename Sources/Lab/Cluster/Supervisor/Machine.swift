import Foundation

/// Checks that this machine has enough memory for a cluster.
enum Machine {
    /// The memory that a node needs in a mostly idle cluster, in bytes, with a margin.
    ///
    /// Most of a node's resident size is the binary and its libraries, which the nodes share.
    private static let memoryOfNode = 32 << 20

    /// A message if there isn't enough memory for this many nodes; nil if there is.
    static func lack(nodes: Int, available: Int? = availableMemory) -> String? {
        guard let available, nodes * memoryOfNode > available else { return nil }
        return
            "\(nodes) nodes need about \(nodes * memoryOfNode >> 20) MB of memory, and \(available >> 20) MB are free; "
            + "use --nodes \(max(1, available / memoryOfNode)) or fewer"
    }

    /// The memory available without swapping, in bytes (proc(5)); nil if the system doesn't report it.
    static var availableMemory: Int? {
        let text = (try? String(contentsOfFile: "/proc/meminfo", encoding: .utf8)) ?? ""
        let line = text.split(separator: "\n").first { $0.hasPrefix("MemAvailable:") }
        return line?.split(separator: " ").dropFirst().first.flatMap { Int($0) }.map { $0 << 10 }
    }
}
