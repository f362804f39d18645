import StarlingDevP2P
import StarlingNodeCore
import StarlingNodeLists

/// The effects of a replayed node to which later entries refer by number.
struct PendingEffects {
    private var jobs: [UInt64: Job] = [:]
    private var names: [UInt64: NameLookup] = [:]
    private var texts: [TextLookup] = []

    mutating func record(_ effect: KernelEffect) {
        if case .run(let id, let job) = effect { jobs[id.rawValue] = job }
        if case .resolve(let lookup) = effect { names[lookup.number] = lookup }
        if case .resolveTexts(let lookup) = effect { texts.append(lookup) }
    }

    mutating func takeJob(_ id: UInt64) throws(MalformedField) -> Job { try required(jobs.removeValue(forKey: id)) }

    mutating func takeLookup(_ number: UInt64) throws(MalformedField) -> NameLookup {
        try required(names.removeValue(forKey: number))
    }

    mutating func takeLookup(_ number: UInt64, name: String) throws(MalformedField) -> TextLookup {
        texts.remove(at: try required(texts.firstIndex { $0.number == number && $0.name == name }))
    }
}
