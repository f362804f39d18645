// The plugin types were released as part of this module, so `import EthService` must continue to provide them.
@_exported public import StarlingPlugins
