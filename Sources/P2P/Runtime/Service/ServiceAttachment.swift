/// Connects a relayed capability or a socket protocol to its I/O while the node runs.
protocol ServiceAttachment: Sendable {
    /// Called before the node starts. The driver's variables may only be used on its home loop.
    func open(on driver: NodeDriver) async throws(BindError)

    /// Called after the node has stopped, even if it was never started.
    func close() async
}

extension [any ServiceAttachment] {
    /// Opens the attachments in order, up to the first failure.
    func open(on driver: NodeDriver) async throws(NodeServiceError) {
        do throws(BindError) {
            for attachment in self { try await attachment.open(on: driver) }
        } catch {
            throw .bind(error)
        }
    }
}
