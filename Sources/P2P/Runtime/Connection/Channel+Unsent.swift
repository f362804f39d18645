import NIOCore
import StarlingDevP2P
import StarlingLibC

extension Channel {
    /// Keeps about one batch of unsent bytes in SwiftNIO and one in the kernel, because an urgent message can't overtake those.
    /// The bytes that TCP has sent and that await their acknowledgement don't count. Call it on the channel's event loop.
    func keepLittleUnsent() {
        let bytes = SendQueue.batchBytes
        // A socket that lacks an option still works.
        try? syncOptions?.setOption(.writeBufferWaterMark, value: .init(low: bytes / 2, high: bytes))
        try? syncOptions?.setOption(.tcpOption(.init(rawValue: TCP_NOTSENT_LOWAT)), value: .init(bytes))
    }
}
