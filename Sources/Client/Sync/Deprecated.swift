public import Chain

// Names of earlier releases, for programs that were written with them.

/// A block, by number and hash.
@available(*, deprecated, renamed: "BlockID")
public typealias BlockReference = BlockID

extension DownloadLimits {
    /// How late a response may be without a further penalty. A late response is harmless as long as the downloader
    /// still tracks its request.
    @available(*, deprecated, message: "it has no effect")
    public var lateness: Duration {
        get { .seconds(300) }
        set {}
    }
}

extension TrustedHeaders {
    /// The ID of its first request.
    @available(*, deprecated, message: "Each downloader numbers its requests from 1")
    public static var firstRequestID: UInt64 { 1 }
}
