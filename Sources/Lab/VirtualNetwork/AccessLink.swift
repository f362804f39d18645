import StarlingSansIO

/// The link between one node and the network, with a bandwidth and a FIFO queue in each direction.
struct AccessLink: Sendable {
    /// The upload bandwidth, in bytes per second.
    var upload: Double
    var download: Double
    /// The time at which the upload queue will be empty.
    var uploadFree: Instant
    var downloadFree: Instant

    init(upload: Double, download: Double, now: Instant) {
        self.upload = upload
        self.download = download
        uploadFree = now
        downloadFree = now
    }

    static func time(_ bytes: Int, at bytesPerSecond: Double) -> Duration {
        .nanoseconds(Int64(Double(bytes) / bytesPerSecond * 1e9))
    }

    /// The number of bytes in the upload queue.
    func uploadBacklog(_ now: Instant) -> Int { Int(max(0, (uploadFree - now).inSeconds) * upload) }

    /// Adds bytes to the upload queue, and returns the time at which the last of them leaves.
    mutating func send(_ bytes: Int, now: Instant) -> Instant {
        uploadFree = max(uploadFree, now) + Self.time(bytes, at: upload)
        return uploadFree
    }

    /// Passes bytes through the download queue. `now` is when the last of them would arrive if the queue were empty.
    ///
    /// - Returns: their delayed arrival time; nil if they arrive now.
    mutating func receive(_ bytes: Int, now: Instant) -> Instant? {
        let duration = Self.time(bytes, at: download)
        if downloadFree + duration <= now {
            downloadFree = now
            return nil
        }
        downloadFree = downloadFree + duration
        return downloadFree
    }

    /// The number of bytes in the download queue.
    func downloadBacklog(_ now: Instant) -> Int { Int(max(0, (downloadFree - now).inSeconds) * download) }
}
