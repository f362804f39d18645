/// A frame of one byte stream (docs/specs/messaging.md).
enum StreamFrame: Hashable, Sendable {
    case open(Envelope)
    /// Allows this many more bytes of data. The first one accepts the stream.
    case window(UInt32)
    case data(ArraySlice<UInt8>)
    /// Ends the sender's direction.
    case finish
    /// Ends both directions. A direction that hasn't been finished fails.
    case reset(isBusy: Bool, reason: [UInt8])

    /// Followed by the header's name, the reason of a Reset that refuses a stream of a type that the node doesn't serve.
    static let unservedPrefix: String = "no handler for streams of type "
    static let maxHeaderBytes: Int = 16 << 10
    static let maxDataBytes: Int = 64 << 10
}
