package import StarlingPrimitives

/// An output of a `DHTNode`.
package enum DHTEvent: Hashable, Sendable {
    /// The UDP socket is open.
    case bound(port: UInt16)
    /// The UDP socket couldn't be opened. All commands fail with `DHTError.notRunning`.
    case bindFailed(String)
    case completed(request: UInt64, Result<DHTResult, DHTError>)
}

/// The result of a successful `DHTCommand`.
package enum DHTResult: Hashable, Sendable {
    /// The number of nodes that have stored the item or provider record, including this one. It is at least 1.
    case stored(nodes: Int)
    /// Nil if none of the responding nodes has the item.
    case item(DHTItem?)
    /// Unverified addresses. They may include this host's own.
    case providers([Endpoint])
    case done
}
