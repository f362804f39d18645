/// Decides when a download's staged accounts and slots are bulk-loaded into the database.
struct BulkLoadSchedule: Sendable {
    /// The bounds of the threshold, in bytes. The threshold is a quarter of the data loaded so far, so that the number
    /// of files grows slowly.
    private static let maxStaged: ClosedRange<Int> = 32 << 20...256 << 20

    private var loadedBytes: Int = 0
    private var stagedBytes: Int = 0

    /// Records newly staged data. Returns true if a bulk load is due, and then counts all staged data as loaded.
    mutating func stage(bytes: Int) -> Bool {
        stagedBytes += bytes
        let threshold = min(Self.maxStaged.upperBound, max(Self.maxStaged.lowerBound, loadedBytes / 4))
        guard stagedBytes > threshold else { return false }
        (loadedBytes, stagedBytes) = (loadedBytes + stagedBytes, 0)
        return true
    }
}
