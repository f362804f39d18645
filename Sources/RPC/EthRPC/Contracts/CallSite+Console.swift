import StarlingExecution
import StarlingHTTP
package import StarlingJSONRPC

// Calls whose `console.log` messages a development chain prints. On other chains, `development` is nil.
extension CallSite {
    mutating func output(of call: CallRequest, console development: (any DevelopmentControl)?) throws(RPCError)
        -> [UInt8]
    {
        guard let development else { return try output(of: call) }
        let tracer = ConsoleTracer()
        console = tracer
        defer { console = nil }
        let result = Result { () throws(RPCError) in try output(of: call) }
        // Don't print yet: a call that fails on an event loop, except by reverting, is repeated on a worker thread.
        if case .failure(let error) = result, error.data == nil, ServerLoop.isCurrent { throw error }
        development.report(tracer.calls)
        return try result.get()
    }

    /// Estimates gas. Messages are printed only if the call reverts, because the transaction is then never mined.
    package func estimateGas(of call: CallRequest, console development: (any DevelopmentControl)?) throws(RPCError)
        -> UInt64
    {
        var estimate = GasEstimate(call, on: self)
        do throws(RPCError) {
            return try estimate.gasNeeded()
        } catch {
            var site = self
            if development != nil, error.data != nil { _ = try? site.output(of: call, console: development) }
            throw error
        }
    }
}
