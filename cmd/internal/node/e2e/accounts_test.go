package e2e

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/api"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// manyAccounts makes the commands of a platform's customers: each is an account
// with a key, an authentication setting with a secret, a profile that uses it, and
// one to three subscriptions.
type manyAccounts struct {
	sealer *seal.Sealer
	keys   map[string]model.Sealed // of the account that is made
	head   fsm.Header
}

// customer is the id of account i.
func customer(i int) string { return fmt.Sprintf("customer-%07d", i) }

// customerKey is the API key of an account.
func customerKey(i int) string { return fmt.Sprintf("%s-%040d", customer(i), i) }

func newManyAccounts(ring *seal.Ring) *manyAccounts {
	m := &manyAccounts{keys: map[string]model.Sealed{}, head: fsm.Header{At: time.Unix(1_800_000_000, 0).UTC(), By: model.Actor{Name: "system"}}}
	m.sealer = seal.NewSealer(ring, func(account string) (model.Sealed, bool) { k, ok := m.keys[account]; return k, ok })
	return m
}

// founding are the commands of an empty cluster.
func (m *manyAccounts) founding() []fsm.Command {
	dataKey := m.sealer.NewDataKey(model.DefaultAccount)
	id, hash := api.HashKey(nodetest.AdminKey)
	return []fsm.Command{
		fsm.Bootstrap{Header: m.head, Account: model.Account{ID: model.DefaultAccount, DataKey: dataKey}, Key: model.Key{Account: model.DefaultAccount, ID: id, Hash: hash, Scopes: model.ScopesAt(0)}},
		fsm.SetFeatureLevel{Header: m.head, Level: model.FeatureLevel},
	}
}

func (m *manyAccounts) commands(i int) ([]fsm.Command, error) {
	account := customer(i)
	dataKey := m.sealer.NewDataKey(account)
	clear(m.keys)
	m.keys[account] = dataKey
	password, err := m.sealer.Seal(account, model.EntitySecurity, "webhook", model.FieldPassword, model.NewSecret("correct horse"))
	id, hash := api.HashKey(customerKey(i))
	out := []fsm.Command{
		fsm.CreateAccount{Header: m.head, Account: model.Account{ID: account, Name: fmt.Sprintf("Shop %d Ltd.", i), DataKey: dataKey}},
		fsm.CreateKey{Header: m.head, Key: model.Key{Account: account, ID: id, Hash: hash, Name: "backend", Scopes: []model.Scope{model.ScopeSubscriptionsManage}}},
		fsm.CreateSecurity{Header: m.head, Security: model.Security{Account: account, ID: "webhook", Type: model.CredentialsBasic, Username: "belfry", Secrets: map[model.SecretField]model.Sealed{model.FieldPassword: password}}},
		fsm.CreateProfile{Header: m.head, NewProfile: fsm.NewProfile{Profile: model.Profile{Account: account, ID: "orders", URL: "https://" + account + ".example.com/hooks", SecurityID: "webhook"}}},
	}
	for k, channel := range []string{"SMS", "EMAIL", "WHATSAPP"}[:1+i%3] {
		out = append(out, fsm.CreateSubscription{Header: m.head, Subscription: model.Subscription{
			Account: account, Channel: channel, ID: fmt.Sprintf("orders-%d", k), Name: "Orders", Events: []model.EventRef{{Event: "DELIVERY"}}, ProfileID: "orders",
		}})
	}
	return out, err
}

// accountsBatch is how many entries raft hands over at once when it has them.
const accountsBatch = 512

// fill makes n accounts in a store that is empty.
func (m *manyAccounts) fill(tb testing.TB, store *fsm.Store, n int) {
	tb.Helper()
	batches := make(chan []*raft.Log, 4)
	failed := make(chan error, 1)
	go func() {
		defer close(batches)
		failed <- m.send(n, batches)
	}()
	for logs := range batches {
		for _, a := range store.ApplyBatch(logs) {
			if err, refused := a.(error); refused {
				tb.Fatal(err)
			}
		}
	}
	if err := <-failed; err != nil {
		tb.Fatal(err)
	}
}

func (m *manyAccounts) send(n int, to chan<- []*raft.Log) error {
	var err error
	commands := m.founding()
	index := uint64(0)
	for i := 0; err == nil && (i < n || len(commands) > 0); {
		for ; err == nil && i < n && len(commands) < accountsBatch; i++ {
			var more []fsm.Command
			more, err = m.commands(i)
			commands = append(commands, more...)
		}
		logs := make([]*raft.Log, 0, accountsBatch)
		for _, c := range commands[:min(len(commands), accountsBatch)] {
			b, encodeErr := fsm.Encode(c)
			err = errors.Join(err, encodeErr)
			index++
			logs = append(logs, &raft.Log{Index: index, Type: raft.LogCommand, Data: b})
		}
		commands = slices.Delete(commands, 0, len(logs))
		to <- logs
	}
	return err
}
