package apitest

import (
	"context"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// FakeErasures has one job of acme, and keeps the last request.
type FakeErasures struct {
	Job          model.Erasure
	NodeProgress []model.ErasureProgress
	audit        rest.ConfigWriter
	Fail, Behind error
	Newest       []string
	Terms        []model.ErasureOutcome
	Started      *model.ErasureDraft
}

// NewFakeErasures returns erasures with the job x1.
func NewFakeErasures() *FakeErasures {
	return &FakeErasures{Job: model.Erasure{Account: Acme, ID: "x1", Kind: model.ErasureOfSearch, Search: model.Sealed(Canary), Order: FormerDeletedAt}}
}

// Start implements rest.Erasures.
func (f *FakeErasures) Start(ctx context.Context, by model.Actor, id string, d model.ErasureDraft) (model.Erasure, error) {
	if f.audit != nil {
		f.Fail = f.audit.AuditReplay(ctx, by, d.Account, "erasure.start", id)
	}
	f.Started = &d
	return model.Erasure{Account: d.Account, ID: id, Kind: d.Kind(), Terms: d.Terms, EventID: d.EventID, Before: d.Before, CreatedBy: by.Name, Order: FormerDeletedAt}, f.Fail
}

// Preview implements rest.Erasures.
func (f *FakeErasures) Preview(context.Context, model.ErasureDraft) (model.ErasurePreview, error) {
	return model.ErasurePreview{Before: FormerDeletedAt, ErasureOutcome: model.ErasureOutcome{Events: 7}, Unreachable: []string{"n2"}, Newest: f.Newest, Terms: f.Terms}, f.Fail
}

// Get implements rest.Erasures.
func (f *FakeErasures) Get(account, id string) (model.Erasure, error) {
	if account != f.Job.Account || id != f.Job.ID {
		return model.Erasure{}, model.Errorf(model.CodeNotFound, "none")
	}
	return f.Job, nil
}

// List implements rest.Erasures.
func (f *FakeErasures) List(account string, page, size int) (model.Page[model.Erasure], error) {
	p := model.Page[model.Erasure]{Page: page, Size: size}
	if account == f.Job.Account {
		p.Items, p.Total = []model.Erasure{f.Job}, 1
	}
	return p, nil
}

// ListBefore implements rest.Erasures.
func (f *FakeErasures) ListBefore(account string, _ uint64, size int) (model.Part[model.Erasure], error) {
	p, err := f.List(account, 0, size)
	return model.Part[model.Erasure]{Items: p.Items, Total: p.Total}, err
}

// Progress implements rest.Erasures.
func (f *FakeErasures) Progress() ([]model.ErasureProgress, error) { return f.NodeProgress, nil }

// Serves implements rest.Erasures.
func (f *FakeErasures) Serves(context.Context) error { return f.Behind }
