public import StarlingMessaging

/// The byte streams that peers open with one type of header. The sequence ends when the node stops or the task is
/// cancelled.
///
/// Taking an element accepts the stream. If several tasks iterate, each stream goes to one of them.
public struct IncomingStreams<Header: P2PMessage>: AsyncSequence, AsyncIteratorProtocol, Sendable {
    let node: P2PNode

    /// Returns the sequence itself, because the node holds all of its state.
    public func makeAsyncIterator() -> Self { self }

    /// Waits for the next stream. One whose header can't be decoded is aborted.
    public func next() async -> (header: Header, stream: PeerStream)? {
        let name = MessageName.of(Header.self)
        while let outcome = try? await node.perform(.acceptStream(name)), let handle = outcome.stream {
            let stream = PeerStream(handle, of: node)
            if let header = try? node.log.decode(outcome.value, as: Header.self) { return (header, stream) }
            await stream.abort("its header is not a valid \(name.text)")
        }
        return nil
    }
}
