import Logging
import StarlingAdmission
import StarlingEthNode
import StarlingNodeRecord
import StarlingPrimitives
import StarlingRuntime

/// The allowlists of a running node. Each is nil without its option.
struct Allowlists: Sendable {
    private(set) var nodes: AllowlistWatch<EnodeURL>?
    private(set) var accounts: AllowlistWatch<Address>?

    init(_ setup: NodeSetup, of service: NodeService, logger: Logger) {
        if let rules = setup.admission?.rules, let file = setup.admission?.allowlist {
            nodes = AllowlistWatch(file, enforcedKeys: setup.allowlistKeys, logger: logger) { entries in
                var changed = rules
                changed.allowlist = Allowlist(entries)
                try await service.setAdmissionPolicy(changed)
            }
        }
        if let file = setup.accounts {
            accounts = AllowlistWatch(file, enforcedKeys: setup.allowlistKeys, logger: logger) { entries in
                try await service.send(ChainCommand.allowSenders(entries), to: EthNode.name)
            }
        }
    }

    /// Reloads the files after each change, until the task is cancelled.
    func run() async {
        async let other: Void? = accounts?.run()
        await nodes?.run()
        _ = await other
    }
}
