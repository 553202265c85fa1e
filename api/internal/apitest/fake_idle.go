package apitest

import (
	"context"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// idle stands for the parts of a node that a test does not look at: it allows everything and keeps nothing.
type idle struct{}

func (idle) CheckURL(string) error                    { return nil }
func (idle) Enter(context.Context, string, int) error { return nil }
func (idle) Leave(string, int, int)                   {}
func (idle) Health(string, int) (event.Health, error) { return event.Health{}, nil }
func (idle) Refused(string, string, string)           {}
func (idle) Load() ([]rest.SignOut, error)            { return nil, nil }
func (idle) Save([]rest.SignOut) error                { return nil }

func (idle) Drops(_ context.Context, _ string, changes []model.ObjectOutcome) (each []int, all bool) {
	return make([]int, len(changes)), true
}
