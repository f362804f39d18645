/// What is wrong with the machine of a node.
package struct NodeFault: Codable, Hashable, Sendable {
    /// The state of its process. Of several, the last in this list counts.
    package enum Life: Codable, Hashable, Comparable, Sendable {
        case running, paused, killed
        /// Killed, and the last unsynced writes are lost.
        case powerless
        /// Killed, and everything but its keys is lost.
        case wiped

        package var isDown: Bool { self >= .killed }
    }

    package var life = Life.running
    /// How far its time of day is ahead, in seconds.
    package var skew = 0.0
    /// How much faster its clock runs, in parts per million.
    package var drift = 0
    /// The bytes that its database can still write; nil for any number.
    package var room: Int?

    /// The skews that users may ask for.
    package static let skews = -86_400.0...86_400

    package init() {}
}
