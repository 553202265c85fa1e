package apitest

import (
	"context"
	"strings"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// FakeDeleted knows a deleted account that had the id of acme. Its logs with deleted accounts have one record of each.
type FakeDeleted struct{ rest.ConfigReader }

// FormerDeletedAt is when the account of FakeDeleted was deleted.
var FormerDeletedAt = time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC)

// ListDeletedAccounts implements rest.ConfigReader.
func (FakeDeleted) ListDeletedAccounts(page, size int) (model.Page[model.DeletedAccount], error) {
	d := model.DeletedAccount{ID: Acme, DeletedAt: FormerDeletedAt, Records: 1, Meta: model.Meta{CreatedAt: FormerDeletedAt}}
	return model.Page[model.DeletedAccount]{Items: []model.DeletedAccount{d}, Page: page, Size: size, Total: 1}, nil
}

// DeletedAccountsBefore implements rest.ConfigReader.
func (f FakeDeleted) DeletedAccountsBefore(_ uint64, size int) (model.Part[model.DeletedAccount], error) {
	p, err := f.ListDeletedAccounts(0, size)
	return model.Part[model.DeletedAccount]{Items: p.Items, Total: p.Total}, err
}

// QueryAudit implements rest.ConfigReader.
func (f FakeDeleted) QueryAudit(q model.AuditQuery, page, size int) (model.Page[model.AuditRecord], error) {
	if q.Of == model.AuditOfCurrent {
		return f.ConfigReader.QueryAudit(q, page, size)
	}
	p := model.Page[model.AuditRecord]{Page: page, Size: size}
	if q.Of != model.AuditOfDeleted {
		p.Items = append(p.Items, model.AuditRecord{Index: 1, At: FormerDeletedAt.Add(time.Hour), Actor: "system", Action: "user.delete", Object: "present"})
	}
	if q.Account == Acme {
		p.Items = append(p.Items, model.AuditRecord{Index: 1, At: FormerDeletedAt, Actor: "system", Action: "user.create", Object: "former", AccountDeletedAt: FormerDeletedAt})
	}
	p.Total = len(p.Items)
	return p, nil
}

// QueryAuditBefore implements rest.ConfigReader.
func (f FakeDeleted) QueryAuditBefore(q model.AuditQuery, before uint64, size int) (model.Part[model.AuditRecord], error) {
	if q.Of == model.AuditOfCurrent {
		return f.ConfigReader.QueryAuditBefore(q, before, size)
	}
	p, err := f.QueryAudit(q, 0, size)
	return model.Part[model.AuditRecord]{Items: p.Items, Total: p.Total}, err
}

// KeyEvents is a key with admin:events, for tests that add it to the account default.
const KeyEvents = "events-key-of-the-platform" // account default, has admin:events

// AuditTrail takes the records of AuditReplay, and can be out of order.
type AuditTrail struct {
	rest.ConfigWriter

	Err     error
	Records []string
}

// Use puts a in front of the writer of o.
func (a *AuditTrail) Use(o *api.Options) { a.ConfigWriter, o.Writer = o.Writer, a }

// AuditReplay implements rest.ConfigWriter.
func (a *AuditTrail) AuditReplay(_ context.Context, by model.Actor, account, action, id string) error {
	if a.Err == nil {
		a.Records = append(a.Records, strings.Join([]string{by.Name, account, action, id}, " "))
	}
	return a.Err
}

// InAccount is the header of a request that acts in another account.
func InAccount(id string) map[string]string { return map[string]string{HeaderAccount: id} }
