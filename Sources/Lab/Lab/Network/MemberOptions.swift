package import StarlingEthNode
import StarlingNodeCore

/// The options of `starling node` that a playbook sets for a node, at its first start or at a restart. A nil option
/// keeps its earlier value.
package struct MemberOptions: Hashable, Sendable {
    private var sync: SyncMode?
    private var history: Int?
    /// In bytes per second.
    private var maxUpload: Int?
    /// Further command-line arguments, which only a process can take.
    private(set) var others: [String] = []

    package init() {}

    init(_ field: ScenarioField) throws(ScenarioError) {
        let members = try field.members(["sync", "history", "max_upload", "arguments"])
        sync = try members["sync"]?.choice(SyncMode.self)
        history = try members["history"]?.whole(128...1_000_000_000)
        maxUpload = try members["max_upload"]?.whole(10_000...1_000_000_000_000)
        others = try members["arguments"]?.list().map { field throws(ScenarioError) in try field.string() } ?? []
    }

    /// Returns the options after a change.
    func overridden(by new: MemberOptions) -> MemberOptions {
        var options = new
        options.sync = new.sync ?? sync
        options.history = new.history ?? history
        options.maxUpload = new.maxUpload ?? maxUpload
        options.others = others + new.others
        return options
    }

    /// The options for a process.
    package var arguments: [String] {
        let values: [(String, String?)] = [
            ("--sync", sync?.rawValue), ("--history", history?.description), ("--max-upload", maxUpload?.description),
        ]
        return values.flatMap { name, value in value.map { [name, $0] } ?? [] } + others
    }

    /// Applies the options to a simulated node.
    package func apply(to configuration: inout ChainNodeConfiguration) {
        if let sync { configuration.chain.sync = sync }
        if let history { configuration.chain.history = UInt64(history) }
        if let limit = maxUpload.flatMap({ UploadLimit(bytesPerSecond: Int64($0)) }) {
            configuration.node.uploadLimits = [limit]
        }
    }
}
