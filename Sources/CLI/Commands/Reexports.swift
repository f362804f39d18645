// Programs written for earlier releases find these types in this module.
@_exported public import class CommandSupport.ProgressLine
@_exported public import class StarlingRuntime.SignalTrap
@_exported public import enum StarlingRuntime.Terminal
