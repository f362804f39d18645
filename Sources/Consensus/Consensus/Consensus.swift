// Re-exports the modules that a consensus engine needs: the port, the built-in engines, block import and building.
@_exported public import BlockImport
@_exported public import Clique
@_exported public import ConsensusPort
@_exported public import QBFT
