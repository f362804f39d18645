/// What a job has done, and how long that takes on the machine of docs/FIGURES.md.
struct JobWork {
    /// The number of keys recovered from signatures.
    var recoveries = 0
    /// The number of records written or deleted. They stand for the execution that has led to them too.
    var changes = 0
    /// The number of writes that wait for the disk, and their size.
    var syncs = 0
    var syncedBytes = 0

    /// The first 150 us are the way to the worker thread and back.
    var duration: Duration {
        .microseconds(150 + 50 * recoveries + 4 * changes + 2_000 * syncs + syncedBytes / 1_400)
    }
}
