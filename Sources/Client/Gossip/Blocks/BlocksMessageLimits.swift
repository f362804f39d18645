/// The limits on messages of `blocks/1`, in addition to `EthLimits` for blocks and `TopicLimits` for lists of ids.
package enum BlocksMessageLimits {
    /// The maximum number of blocks in one announcement.
    package static let maxAnnounced = 256
    /// The maximum number of blocks in one request, and in its response.
    package static let maxRequested = 16
}
