package fsm

import "example.com/belfry/fsm/model"

const tagSupplySigning tag = 210

func init() {
	c := commands[tagRotateSigning]
	c.decode, c.level = decodeAs[SupplySigning], model.LevelThree
	commands[tagSupplySigning] = c
}
