/// The progress of a download.
public struct DownloadProgress: Hashable, Sendable {
    /// The number of the local head.
    public var current: UInt64
    /// The highest known number of the sync peer's chain.
    public var target: UInt64

    public init(current: UInt64, target: UInt64) { (self.current, self.target) = (current, target) }
}
