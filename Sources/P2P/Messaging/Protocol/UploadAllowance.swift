/// The bytes that the node's upload limits allow during one call. The last frame may exceed them.
struct UploadAllowance {
    private var bytes: Int
    /// Whether a frame had to wait.
    private(set) var isExhausted: Bool = false

    init(_ bytes: Int) { self.bytes = bytes }

    /// The size for a frame that can be split. A larger one would overdraw the upload limit, and delay all other
    /// frames.
    var frameBytes: Int { max(bytes, 1 << 10) }

    /// Returns whether a frame may be sent now, and if so, counts it.
    mutating func take(_ count: Int) -> Bool {
        isExhausted = bytes <= 0
        if !isExhausted { bytes -= count }
        return !isExhausted
    }
}
