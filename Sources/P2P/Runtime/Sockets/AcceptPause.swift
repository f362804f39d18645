package import NIOCore
import StarlingFiles
import StarlingLibC

/// Stops a listener for a second when the process has too few file descriptors left: the last ones are reserved for the
/// database. It is the first handler in the pipeline of the listening channel.
///
/// After a failed `accept` the socket stays readable, and NIO would call `accept` in a loop that uses a whole core; so
/// reading is turned off. NIO's own `AcceptBackoffHandler` doesn't do that.
package final class AcceptPause: ChannelInboundHandler {
    package typealias InboundIn = any Channel

    private let areSpare: () -> Bool
    private let onPause: () -> Void
    private(set) var isPaused = false

    private static let duration = TimeAmount.seconds(1)

    /// - Parameter onPause: called at the beginning of each pause, on the listener's event loop.
    package convenience init(onPause: @escaping () -> Void) {
        self.init(areSpare: { FileDescriptors.areSpare }, onPause: onPause)
    }

    init(areSpare: @escaping () -> Bool, onPause: @escaping () -> Void) {
        self.areSpare = areSpare
        self.onPause = onPause
    }

    /// Passes a connection on, or closes it and pauses if no file descriptor is left for it.
    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard areSpare() else {
            // Closed at once, so that the other end doesn't wait for a timeout.
            unwrapInboundIn(data).close(promise: nil)
            return pause(context)
        }
        context.fireChannelRead(data)
    }

    /// Pauses if the error says that file descriptors or memory are exhausted, and passes other errors on.
    package func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard isResourceExhaustion(error) else { return context.fireErrorCaught(error) }
        pause(context)
    }

    private func pause(_ context: ChannelHandlerContext) {
        guard !isPaused else { return }
        isPaused = true
        setReading(false, context)
        onPause()
        context.eventLoop.assumeIsolated().scheduleTask(in: Self.duration) {
            self.isPaused = false
            self.setReading(true, context)
        }
    }

    /// Setting the option fails only if the listener is closed.
    private func setReading(_ isReading: Bool, _ context: ChannelHandlerContext) {
        try? context.channel.syncOptions?.setOption(.autoRead, value: isReading)
    }
}

/// Whether an error says that this machine lacks file descriptors or memory, as opposed to an error of the other end.
func isResourceExhaustion(_ error: any Error) -> Bool {
    guard let number = (error as? IOError)?.errnoCode else { return false }
    return [EMFILE, ENFILE, ENOBUFS, ENOMEM].contains(number)
}
