import StarlingDevP2P
package import StarlingNodeCore
package import StarlingSansIO

/// A test's event loop for one or more kernels on a virtual clock. A conforming type only says what each effect does.
package protocol KernelLoop {
    associatedtype Failure: Error

    var nodes: [NodeCore] { get set }
    var now: Instant { get set }

    /// Performs an effect of the node at `index`.
    ///
    /// The effects of an input that it passes to `nodes[index]` come after those already taken. With `handle(_:at:)`, they come first.
    mutating func perform(_ effect: KernelEffect, of index: Int) throws(Failure)
}

extension KernelLoop {
    /// Passes an input to a node, and performs all effects that follow.
    package mutating func handle(_ input: NodeInput, at index: Int = 0) throws(Failure) {
        nodes[index].handle(input, now: now)
        try drainEffects()
    }

    /// Performs effects until no node has any.
    package mutating func drainEffects() throws(Failure) {
        var isQuiet = false
        while !isQuiet {
            isQuiet = true
            for index in nodes.indices {
                for effect in nodes[index].takeEffects() {
                    isQuiet = false
                    try perform(effect, of: index)
                    // Like a socket whose peer reads at once.
                    guard case .send(let id, let messages) = effect else { continue }
                    nodes[index].handle(.written(id, bytes: messages.reduce(0) { $0 + $1.frameBytes }), now: now)
                }
            }
        }
    }

    /// Advances the clock from deadline to deadline. Of nodes with the same deadline, the first goes first.
    package mutating func run(for duration: Duration) throws(Failure) {
        let end = now + duration
        try drainEffects()
        while true {
            var next: (deadline: Instant, index: Int)?
            for index in nodes.indices {
                guard let deadline = nodes[index].deadline, deadline <= end else { continue }
                if next.map({ deadline < $0.deadline }) ?? true { next = (deadline, index) }
            }
            guard let next else { break }
            now = max(now, next.deadline)
            try handle(.deadlineReached, at: next.index)
        }
        now = end
    }
}
