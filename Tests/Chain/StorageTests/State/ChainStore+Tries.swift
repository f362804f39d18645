import StarlingPrimitives
import StarlingStorage

extension ChainStore {
    /// Like `buildTries(_:_:)`, from the first account.
    func buildTries(
        _ progress: (_ counts: StateCounts, _ hash: Hash32) -> Bool = { _, _ in true }
    ) throws(StateError) -> Hash32? {
        var scan: StateScan = .init()
        return try buildTries(&scan, progress)
    }
}
