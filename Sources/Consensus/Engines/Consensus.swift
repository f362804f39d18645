// Re-exports the modules that a consensus engine needs: the port, the built-in engines, block import and building.
@_exported public import StarlingBlockImport
@_exported public import StarlingClique
@_exported public import StarlingConsensusAPI
@_exported public import StarlingQBFT
