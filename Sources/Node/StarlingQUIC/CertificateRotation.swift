package import NIOCore

/// Decides which certificate is served, and which are announced.
///
///     [current] --its age reaches the period--> [current, next] --overlap--> [next]
///
/// A server can present only one certificate, so the next one is announced before it is used. The announcement is short
/// because go-ethereum dials TCP while a record has two hashes. Times are those of the system clock, which is what a
/// certificate's validity refers to: nanoseconds since the Unix epoch.
package struct CertificateRotation<Item> {
    private typealias Dated = (item: Item, createdAt: Int64)

    private let period: Int64
    private let overlap: Int64
    private var served: Dated
    private var next: Dated?

    package init(first: Item, now: Int64, period: TimeAmount, overlap: TimeAmount) {
        served = (first, now)
        self.period = period.nanoseconds
        self.overlap = overlap.nanoseconds
    }

    package var current: Item { served.item }

    package var announced: [Item] { [served.item] + (next.map { [$0.item] } ?? []) }

    /// Performs the step that is due, and returns whether `announced` has changed.
    package mutating func advance<Failure>(now: Int64, create: () throws(Failure) -> Item) throws(Failure) -> Bool {
        let age: Int64 = now - served.createdAt
        if age < -overlap || age > period + 2 * overlap {
            // The clock was set, or the machine slept: the certificate is about to be invalid, or already is.
            (served, next) = ((try create(), now), nil)
        } else if let announced = next {
            guard now - announced.createdAt >= overlap else { return false }
            (served, next) = (announced, nil)
        } else {
            guard age >= period else { return false }
            next = (try create(), now)
        }
        return true
    }
}
