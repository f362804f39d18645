import StarlingDevP2P
import StarlingEngines
import StarlingGossip

// Connects the consensus engine with `ValidatorRelay`.
extension ChainHosts {
    func owner(of topic: Topic) -> ID { topic == validators.capability.channel?.topic ? .validators : .consensus }

    /// Performs the engine's pending requests to the relay, and returns whether there were any.
    mutating func performValidatorRequests(_ kernel: inout HostContext<any Sendable>) -> Bool {
        let requests = consensus.takeValidatorRequests()
        for request in requests {
            switch request {
            case .send(let bytes, let block):
                withValidators(&kernel) { $0.send(bytes, carrying: block, &$1) }
            case .postpone(let message): validators.capability.postpone(message.id)
            case .resume: withValidators(&kernel) { $0.resume(&$1) }
            case .discard(let id): withValidators(&kernel) { $0.discard(id, &$1) }
            }
        }
        return !requests.isEmpty
    }

    mutating func withValidators(
        _ kernel: inout HostContext<any Sendable>, _ body: (inout ValidatorRelay, inout ValidatorRelay.Context) -> Void
    ) {
        roster.enqueue(validators.run(&kernel, body), from: .validators, as: Event.validators)
    }
}
