import Consensus
import NIOCore
import NodeNIO

/// Carries the lines between a program that is a whole consensus and its driver in the node, for one connection. The driver
/// says when the program is wrong or late.
struct ConsensusLineSession: Sendable {
    let service: NodeService

    /// Returns when the program has ended.
    ///
    /// - Throws: `PluginError` if the node has given up on it.
    func run(on channel: NIOAsyncChannel<ByteBuffer, ByteBuffer>) async throws {
        try await channel.executeThenClose { inbound, outbound in
            try await call(.attach)
            do {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { try await tellEvents(to: outbound) }
                    group.addTask { try await takeAnswers(from: inbound) }
                    let result = await group.nextResult()
                    group.cancelAll()
                    // This ends the wait for the next event.
                    _ = try? await call(.detach)
                    try result?.get()
                }
            } catch let error as PluginError {
                // Without waiting: the program may not read any more.
                let line = ProgramFault("\(error)").lastLine + [PluginLineCodec.end]
                channel.channel.writeAndFlush(ByteBuffer(bytes: line), promise: nil)
                throw error
            }
        }
    }

    @discardableResult
    private func call(_ method: ProgramMethod, _ arguments: [ConsensusValue] = []) async throws -> ConsensusValue {
        switch try await service.call(ConsensusMethod(method.rawValue, ""), arguments) {
        case .success(let value): return value
        case .failure(.failed(let why)), .failure(.argument(_, let why)): throw PluginError.broken(why)
        }
    }

    private func tellEvents(to writer: NIOAsyncChannelOutboundWriter<ByteBuffer>) async throws {
        while case .string(let line) = try await call(.event) {
            try await writer.write(ByteBuffer(string: line + "\n"))
        }
    }

    private func takeAnswers(from inbound: NIOAsyncChannelInboundStream<ByteBuffer>) async throws {
        var lines = PluginLineCodec(maxBytes: ProgramLimits.maxLineBytes)
        for try await piece in inbound {
            lines.append(piece.readableBytesView)
            while let line = try lines.next() {
                try await call(.answer, [.string(String(decoding: line, as: UTF8.self))])
            }
        }
    }
}
