@_exported public import StarlingDevChain
@_exported public import StarlingEngineAPI
@_exported public import StarlingEthRPC
@_exported public import StarlingHTTP
@_exported public import StarlingJSONRPC
@_exported public import StarlingMonitoring
@_exported public import StarlingTraceRPC
