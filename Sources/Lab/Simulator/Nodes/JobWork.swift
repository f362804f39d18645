/// The work that a job has done, and its virtual duration, calibrated on a two-core machine.
struct JobWork {
    /// The number of keys recovered from signatures.
    var recoveries = 0
    /// The number of entries written or deleted. It also approximates the cost of the execution that produced them.
    var changes = 0
    /// The number of durable writes, and their total size.
    var syncs = 0
    var syncedBytes = 0

    /// The constant 150 us is the round trip to the worker thread.
    var duration: Duration {
        .microseconds(150 + 50 * recoveries + 4 * changes + 2_000 * syncs + syncedBytes / 1_400)
    }
}
