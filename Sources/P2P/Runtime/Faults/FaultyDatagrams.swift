import NIOCore
import StarlingFaults
import StarlingPrimitives
import StarlingSansIO

/// Drops and delays outbound datagrams according to their links' faults.
final class FaultyDatagrams {
    private let board: FaultBoard
    private let loop: any EventLoop
    private let clock = NodeClock()
    private var random = NodeRandom.system()
    /// Keyed by the ports on the board, so there is at most one entry per node.
    private var links: [UInt16: (bottleneck: Bottleneck, heldBytes: Int)] = [:]

    /// The limit per link.
    private static let maxHeldBytes = 256 << 10

    init(_ board: FaultBoard, on loop: any EventLoop) {
        self.board = board
        self.loop = loop
    }

    /// Calls `transmit` for a datagram of this size at once, later or never. Called on the event loop.
    func pass(_ bytes: Int, to remote: Endpoint, transmit: @escaping () -> Void) {
        let fault = board.link(to: remote).outbound
        guard fault != .sound else { return transmit() }
        let now = clock.now(on: loop)
        var link = links[remote.port] ?? (Bottleneck(), 0)
        guard !fault.isCut, !random.chance(fault.loss), link.heldBytes < Self.maxHeldBytes,
            link.bottleneck.fullUntil(fault, now: now) == nil
        else { return }
        let arrival = link.bottleneck.pass(bytes, fault, now: now) + fault.drawDelay(using: &random)
        link.heldBytes += bytes
        links[remote.port] = link
        loop.assumeIsolated().scheduleTask(deadline: clock.deadline(arrival)) {
            self.links[remote.port]?.heldBytes -= bytes
            transmit()
        }
    }
}
