// Names of earlier releases, for programs that were written with them.

/// A transaction in the pool.
@available(*, deprecated, renamed: "PoolEntry")
public typealias PoolTransaction = PoolEntry

extension BlockGossip {
    /// The former name of `availableUploadBytes`.
    @available(*, deprecated, renamed: "availableUploadBytes")
    public var uploadRoom: Int {
        get { availableUploadBytes }
        set { availableUploadBytes = newValue }
    }
}

extension TransactionGossip {
    /// The former name of `availableUploadBytes`.
    @available(*, deprecated, renamed: "availableUploadBytes")
    public var uploadRoom: Int {
        get { availableUploadBytes }
        set { availableUploadBytes = newValue }
    }
}
