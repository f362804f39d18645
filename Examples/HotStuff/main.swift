import Starling

await StarlingProgram.main(consensus: [HotStuff.self])
