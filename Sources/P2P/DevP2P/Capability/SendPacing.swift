/// What capabilities that call `canSend` have sent since the node last counted: in this call, and in earlier ones of the same batch.
@usableFromInline
struct SendPacing: Sendable {
    private var bytes: [ConnectionID: Int] = [:]
    private var totalBytes: Int = 0

    mutating func count<Event>(_ effects: ArraySlice<HostEffect<Event>>) {
        for case .send(let receiver, let message) in effects {
            bytes[receiver, default: 0] += message.frameBytes
            totalBytes += message.frameBytes
        }
    }

    /// - Parameter available: `HostContext.availableUploadBytes`.
    func hasRoom(for connection: ConnectionID, available: Int) -> Bool {
        bytes[connection].map { $0 < ConnectionLimits.congestedBytes && totalBytes < available } ?? true
    }
}
