import StarlingCommands

await StarlingProgram.main()
