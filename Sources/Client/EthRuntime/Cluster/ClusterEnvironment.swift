import Foundation

/// What a cluster's supervisor and its nodes agree on.
package enum ClusterEnvironment {
    /// The maximum number of nodes.
    package static let maxNodes: Int = 1000
    /// The name of the lock file in the cluster's directory.
    package static let lockName: String = "lock"
    /// The content of the lock file in a temporary directory. The name alone wouldn't do, because a user's directory
    /// may have a similar one.
    package static let temporaryMark: String = "temporary"
    /// The environment variable that is set inside the cluster's network namespace. It avoids the prefix `STARLING_`,
    /// which is for settings.
    package static let namespaceVariable: String = "IN_STARLING_NAMESPACE"

    /// Whether this process is inside the namespace, where the nodes' public addresses are local.
    package static var hasPublicAddresses: Bool { ProcessInfo.processInfo.environment[namespaceVariable] != nil }

    /// Whether a directory belongs to a cluster that isn't kept.
    package static func hasTemporaryMark(_ folder: String) -> Bool {
        FileManager.default.contents(atPath: folder + "/" + lockName) == Data(temporaryMark.utf8)
    }
}
