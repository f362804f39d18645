/// The content of a Response frame.
package struct HandlerResult: Hashable, Sendable {
    enum Status: UInt8 {
        case success, unsupported, busy, rejected
    }

    let status: Status
    var value: EncodedValue = .init(values: [], shape: [])

    /// The handler's error. Like `mismatch`, it is only logged on this node, and never sent.
    package var failure: String?
    package var mismatch: KeyMismatch?

    static func rejected(_ reason: String, failure: String? = nil) -> Self {
        let text = Array(reason.utf8.prefix(MessageFrame.maxReasonBytes))
        return Self(status: .rejected, value: EncodedValue(values: text, shape: []), failure: failure)
    }

    /// Reveals the error's text only if it is a `RequestRejection`.
    static func failure(_ error: any Error) -> Self {
        if let rejection = error as? RequestRejection { return rejected(rejection.reason) }
        return rejected(
            "its handler failed", failure: error is CancellationError ? nil : String("\(error)".prefix(1_024)))
    }

    func with(_ mismatch: KeyMismatch?) -> Self {
        Self(status: status, value: value, failure: failure, mismatch: mismatch)
    }

    static func response(_ response: some Encodable) -> Self {
        do throws(MessageError) {
            return Self(status: .success, value: try EncodedValue(response))
        } catch {
            if case .tooLarge(let bytes) = error {
                return rejected("its response has \(bytes) bytes, above the limit", failure: "\(error)")
            }
            return rejected("its response can't be encoded", failure: "\(error)")
        }
    }
}
