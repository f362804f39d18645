/// The settings in which one node differs from the others. They are stored with the cluster.
package struct NodeSettings: Codable, Equatable, Sendable {
    /// Whether the node runs with a validator key.
    package var isValidator: Bool
    /// Options of `starling node`, which override the cluster's.
    package var options: [String] = []
    /// The absolute path of the node's binary; nil for the cluster's.
    package var executable: String?
    var isRemoved: Bool = false

    package init(isValidator: Bool = false) { self.isValidator = isValidator }
}
