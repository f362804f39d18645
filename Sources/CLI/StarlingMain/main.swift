import Commands

await StarlingProgram.main()
