import NIOCore
import StarlingDevP2P

/// Messages and disconnects for connections, grouped by event loop. So a broadcast wakes each loop once and writes once
/// to each socket, whatever the number of connections.
struct OutgoingBatches {
    private struct Output: Sendable {
        let connection: ConnectionHandler
        var messages: [OutboundMessage] = []
        var disconnect: DisconnectReason?
    }

    private struct Batch {
        let eventLoop: any EventLoop
        var outputs: [Output] = []
        var indices: [ConnectionID: Int] = [:]
    }

    /// One for each event loop.
    private var batches: [Batch] = []

    /// Appends messages, unless the connection is to be disconnected.
    mutating func send(_ messages: [OutboundMessage], to connection: ConnectionHandler) {
        update(connection) { output in
            guard output.disconnect == nil else { return }
            if output.messages.isEmpty { output.messages = messages } else { output.messages += messages }
        }
    }

    mutating func disconnect(_ connection: ConnectionHandler, _ reason: DisconnectReason) {
        update(connection) { output in
            if output.disconnect == nil { output.disconnect = reason }
        }
    }

    private mutating func update(_ connection: ConnectionHandler, _ body: (inout Output) -> Void) {
        let loop = connection.eventLoop
        let batch = batches.firstIndex { $0.eventLoop === loop } ?? batches.endIndex
        if batch == batches.endIndex { batches.append(Batch(eventLoop: loop)) }
        let index = batches[batch].indices[connection.id] ?? batches[batch].outputs.endIndex
        if index == batches[batch].outputs.endIndex {
            batches[batch].outputs.append(Output(connection: connection))
            batches[batch].indices[connection.id] = index
        }
        body(&batches[batch].outputs[index])
    }

    /// Passes the batches to their event loops.
    mutating func flush() {
        for batch in batches.indices where !batches[batch].outputs.isEmpty {
            let outputs = batches[batch].outputs
            batches[batch].outputs.removeAll(keepingCapacity: false)
            batches[batch].indices.removeAll(keepingCapacity: true)
            batches[batch].eventLoop.execute {
                for output in outputs {
                    if !output.messages.isEmpty { output.connection.send(output.messages) }
                    if let reason = output.disconnect { output.connection.disconnect(reason) }
                }
            }
        }
    }
}
