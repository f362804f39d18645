import StarlingBlocks
import StarlingEngines

/// The result of a `HeaderCheck` that was made before the block was assembled.
struct HeaderCheckResult: Sendable {
    let header: Header
    let source: BlockSource
    let verdict: Result<HeaderCheck.Verdict, ImportError>
}
