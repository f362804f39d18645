import Starling

await StarlingProgram.main(consensus: [Stake.self])
