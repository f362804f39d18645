import DevP2P
import NIOCore

/// Messages and disconnects for connections, grouped by event loop. So a broadcast wakes each loop once and writes once
/// to each socket, whatever the number of connections.
struct OutgoingBatches {
    private struct Order: Sendable {
        let connection: ConnectionHandler
        var messages: [OutboundMessage] = []
        var disconnect: DisconnectReason?
    }

    private struct Batch {
        let eventLoop: any EventLoop
        var orders: [Order] = []
        var indices: [ConnectionID: Int] = [:]
    }

    /// One for each event loop.
    private var batches: [Batch] = []

    /// Appends messages, unless the connection is to be disconnected.
    mutating func send(_ messages: [OutboundMessage], to connection: ConnectionHandler) {
        update(connection) { order in
            if order.disconnect == nil { order.messages += messages }
        }
    }

    mutating func disconnect(_ connection: ConnectionHandler, _ reason: DisconnectReason) {
        update(connection) { order in
            if order.disconnect == nil { order.disconnect = reason }
        }
    }

    private mutating func update(_ connection: ConnectionHandler, _ body: (inout Order) -> Void) {
        let loop = connection.eventLoop
        let at = batches.firstIndex { $0.eventLoop === loop } ?? batches.endIndex
        if at == batches.endIndex { batches.append(Batch(eventLoop: loop)) }
        let index = batches[at].indices[connection.id] ?? batches[at].orders.endIndex
        if index == batches[at].orders.endIndex {
            batches[at].orders.append(Order(connection: connection))
            batches[at].indices[connection.id] = index
        }
        body(&batches[at].orders[index])
    }

    /// Passes the batches to their event loops.
    mutating func handOver() {
        for at in batches.indices where !batches[at].orders.isEmpty {
            let orders = batches[at].orders
            batches[at].orders.removeAll(keepingCapacity: false)
            batches[at].indices.removeAll(keepingCapacity: true)
            batches[at].eventLoop.execute {
                for order in orders {
                    if !order.messages.isEmpty { order.connection.send(order.messages) }
                    if let reason = order.disconnect { order.connection.disconnect(reason) }
                }
            }
        }
    }
}
