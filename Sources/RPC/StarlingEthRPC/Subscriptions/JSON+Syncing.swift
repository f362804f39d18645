package import StarlingJSONRPC
package import Sync

extension JSON {
    /// What subscribers are told when a download begins, and `false` when it has ended. The names are go-ethereum's.
    package static func syncing(_ progress: DownloadProgress?) -> JSON {
        guard let progress else { return false }
        func number(_ value: UInt64) -> JSON { .number("\(value)") }
        return [
            "syncing": true,
            "status": [
                "StartingBlock": number(progress.current), "CurrentBlock": number(progress.current),
                "HighestBlock": number(progress.target),
            ],
        ]
    }
}
