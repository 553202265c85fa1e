package palette

type PaletteAnswer = paletteAnswer
