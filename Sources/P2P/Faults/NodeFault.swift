/// The faults of a node's process, clock and disk.
package struct NodeFault: Codable, Hashable, Sendable {
    /// The state of a node's process. If several faults overlap, the latest case in this declaration applies.
    package enum Life: Codable, Hashable, Comparable, Sendable {
        case running, paused, killed
        /// Killed, and the last unsynced writes are lost.
        case powerless
        /// Killed, and everything but its keys is lost.
        case wiped

        package var isDown: Bool { self >= .killed }
    }

    package var life = Life.running
    /// How far the node's wall clock is ahead, in seconds.
    package var skew = 0.0
    /// How much faster its clock runs, in parts per million.
    package var drift = 0
    /// The number of bytes that the node's database can still write; nil for no limit.
    package var room: Int?

    /// The skews that users may ask for.
    package static let skews = -86_400.0...86_400

    package init() {}
}
