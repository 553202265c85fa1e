package access_test

import (
	"fmt"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/access"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

// deletedOf has n deleted accounts, and the records of two that had the id shop.
func deletedOf(name string, n int) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		accounts := []client.DeletedAccount{}
		for i := range n {
			at := fakeapi.Now.Add(-time.Duration(i+1) * 30 * time.Hour)
			accounts = append(accounts, client.DeletedAccount{AccountID: fmt.Sprint("shop-", i), Name: name, DeletedAt: at, DeletedBy: "user:ana", Records: i + 1, KeptUntil: at.AddDate(0, 0, 90)})
		}
		f.Set("GET /accounts/1/deleted-accounts", fakeapi.Paged(accounts))
		f.Set("GET /accounts/1/deleted-accounts/shop/audit", fakeapi.Paged([]client.AuditRecord{
			{Index: 1, At: fakeapi.Now.Add(-2 * time.Hour), Actor: "user:bo", RequestID: "req-2", Action: "key.create", Object: "k1", AccountDeletedAt: fakeapi.Now.Add(-time.Hour)},
			{Index: 1, At: fakeapi.Now.Add(-4 * time.Hour), Actor: "user:ana", RequestID: "req-1", Action: "user.create", Object: name, AccountDeletedAt: fakeapi.Now.Add(-3 * time.Hour)},
		}))
	}
}

func deletedFixtures() []consoletest.Fixture {
	const list, one = "/deleted-accounts", "/deleted-accounts/{id}"
	const words = "account deleted on "
	return []consoletest.Fixture{
		{Screen: list, Path: list, Kind: "empty", API: deletedOf("", 0), Want: []string{"No deleted accounts", "curl"}},
		{Screen: list, Path: list, Kind: "one", API: deletedOf("Shop Ltd", 2), Want: []string{"Shop Ltd", `href="/console/deleted-accounts/shop-1"`, "2 records"}},
		{Screen: list, Path: list + "?page=3", Kind: "many", API: deletedOf("p", 200), Want: []string{"shop-149", "page 3 of 4"}},
		{Screen: list, Path: list, Kind: "long", API: deletedOf(fakeapi.LongText, 2)},
		{Screen: one, Path: list + "/shop", Kind: "one", API: deletedOf("alice", 0), Want: []string{
			"alice", "deleted=shop", words + fakeapi.Now.Add(-time.Hour).UTC().Format(access.DeletionTime), words + fakeapi.Now.Add(-3*time.Hour).UTC().Format(access.DeletionTime),
		}},
		{Screen: one, Path: list + "/shop", Kind: "unicode", API: deletedOf(fakeapi.TextUnicode, 0)},
	}
}
