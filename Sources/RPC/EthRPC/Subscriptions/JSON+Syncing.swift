package import StarlingJSONRPC
package import StarlingSync

extension JSON {
    /// The `syncing` notification: the progress when a sync starts, and `false` when it ends. The names are
    /// go-ethereum's.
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
