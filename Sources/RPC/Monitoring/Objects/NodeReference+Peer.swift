import StarlingJSONRPC
import StarlingNodeRecord

extension NodeReference {
    /// The node of an `enode://` URL or an `enr:` record.
    ///
    /// - Throws: if the text is neither, or if the node can't be dialed.
    init(peer text: String) throws(RPCError) {
        do throws(NodeReferenceError) {
            self = try NodeReference(text)
        } catch {
            throw .failed("invalid enode: \(error)")
        }
        if let why = dialObstacle { throw .failed("invalid enode: \(why)") }
    }
}
