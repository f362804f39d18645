import Starling

// The whole program `starling`, whose chains have the registry.
await StarlingProgram.main(applications: [Names()])
