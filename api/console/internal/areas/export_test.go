package areas

type PaletteAnswer = paletteAnswer

var PaletteArea = paletteArea
