@_exported public import StarlingChain
@_exported public import StarlingCommands
@_exported public import StarlingP2P
@_exported public import StarlingRPC
@_exported public import StarlingTesting

@_exported public import class StarlingCommandSupport.ProgressLine
