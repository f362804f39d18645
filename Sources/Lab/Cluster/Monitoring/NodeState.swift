/// The state of a cluster's node. The raw values appear in `cluster status`, in its JSON and on the dashboard.
package enum NodeState: String, Codable, Sendable, CustomStringConvertible {
    case waiting, starting, up, syncing
    case noAnswer = "no answer"
    case paused, stopping, stopped, removed, dead

    package var description: String { rawValue }
}
