import NIOCore
import StarlingLibC
import StarlingSansIO

/// Applies a `BulkPace` to a TCP socket on Linux. It is confined to the channel's event loop.
final class SocketPacer: NIOScheduledCallbackHandler, @unchecked Sendable {
    /// Linux's `SO_MAX_PACING_RATE`, and its `TCP_INFO`.
    private static let pacingOption: SocketOptionName = 47
    private static let infoOption: SocketOptionName = 11

    private let channel: any Channel
    private let socket: any SocketOptionProvider
    private var pace: BulkPace = .init()
    private var isRunning: Bool = false

    /// Returns nil if the channel can't be paced.
    init?(_ channel: any Channel) {
        #if os(Linux)
            guard let socket = channel as? any SocketOptionProvider else { return nil }
            self.channel = channel
            self.socket = socket
        #else
            return nil
        #endif
    }

    /// Call it when more bytes wait than the socket takes.
    func backlogBegan() {
        guard !isRunning else { return }
        isRunning = true
        handleScheduledCallback(eventLoop: channel.eventLoop)
    }

    func handleScheduledCallback(eventLoop: some EventLoop) {
        // A failure ends the pacing for good: the socket is closed, or isn't TCP.
        socket.unsafeGetSocketOption(level: SocketOptionLevel(IPPROTO_TCP), name: Self.infoOption)
            .whenSuccess { (info: SIMD32<UInt32>) in self.update(info) }
    }

    /// - Parameter info: the first words of Linux's `tcp_info`. The C library's declaration ends before `tcpi_bytes_acked`.
    private func update(_ info: SIMD32<UInt32>) {
        let sample = BulkPace.Sample(
            roundTrip: .microseconds(info[17]), acknowledgedBytes: unsafeBitCast(info, to: SIMD16<UInt64>.self)[15],
            segmentsInFlight: Int(info[6]), isBacklogged: !channel.isWritable)
        let before = pace.rate
        pace.update(sample, now: Instant(nanoseconds: Int64(channel.eventLoop.now.uptimeNanoseconds)))
        if pace.rate != before {
            _ = socket.unsafeSetSocketOption(
                level: SocketOptionLevel(SOL_SOCKET), name: Self.pacingOption, value: pace.rate.map { UInt($0) } ?? .max
            )
        }
        isRunning = pace.isActive
        if isRunning { _ = try? channel.eventLoop.scheduleCallback(in: TimeAmount(BulkPace.period), handler: self) }
    }
}
