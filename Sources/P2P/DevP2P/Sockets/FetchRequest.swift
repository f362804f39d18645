/// An HTTP GET request. Redirects are followed, to HTTP and HTTPS URLs only.
package struct FetchRequest: Hashable, Sendable {
    package let url: String
    /// The bytes to request with a Range header; nil for the whole resource.
    package let range: Range<UInt64>?
    /// A longer response fails the request.
    package let maxBytes: Int

    package init(url: String, range: Range<UInt64>? = nil, maxBytes: Int) {
        self.url = url
        self.range = range
        self.maxBytes = maxBytes
    }
}

/// The reason why a `FetchRequest` has failed.
public struct FetchFailure: Error, Hashable, Sendable, CustomStringConvertible {
    /// The HTTP status; nil if there was no response.
    package let status: Int?
    public let description: String

    /// Whether only the user can remove the cause: a missing library, or an untrusted certificate.
    package let needsSetup: Bool

    package init(status: Int? = nil, _ description: String, needsSetup: Bool = false) {
        self.needsSetup = needsSetup
        self.status = status
        self.description = description
    }
}
