package import StarlingPrimitives

/// One lock for each sender, so that choosing a nonce and submitting the transaction are a single step.
///
/// Calls acquire a lock in order of arrival. Different senders don't wait for each other.
package actor SenderLocks {
    /// The waiting calls of each locked sender.
    private var queues: [Address: ArraySlice<CheckedContinuation<Void, Never>>] = [:]

    package func lock(_ sender: Address) async {
        guard queues[sender] != nil else {
            queues[sender] = []
            return
        }
        await withCheckedContinuation { queues[sender]?.append($0) }
    }

    package func unlock(_ sender: Address) {
        if let next = queues[sender]?.popFirst() { next.resume() } else { queues[sender] = nil }
    }
}
