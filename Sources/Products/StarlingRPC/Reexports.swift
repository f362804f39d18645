@_exported public import NodeRPC
@_exported public import StarlingBrowserPeers
@_exported public import StarlingChain
