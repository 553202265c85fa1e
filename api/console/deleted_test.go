package console

import (
	"fmt"
	"time"

	"example.com/belfry/api/client"
)

// deletedOf has n deleted accounts, and the records of two that had the id shop.
func deletedOf(name string, n int) func(*fakeAPI) {
	return func(f *fakeAPI) {
		accounts := []client.DeletedAccount{}
		for i := range n {
			at := now.Add(-time.Duration(i+1) * 30 * time.Hour)
			accounts = append(accounts, client.DeletedAccount{AccountID: fmt.Sprint("shop-", i), Name: name, DeletedAt: at, DeletedBy: "user:ana", Records: i + 1, KeptUntil: at.AddDate(0, 0, 90)})
		}
		f.set("GET /accounts/1/deleted-accounts", paged(accounts))
		f.set("GET /accounts/1/deleted-accounts/shop/audit", paged([]client.AuditRecord{
			{Index: 1, At: now.Add(-2 * time.Hour), Actor: "user:bo", RequestID: "req-2", Action: "key.create", Object: "k1", AccountDeletedAt: now.Add(-time.Hour)},
			{Index: 1, At: now.Add(-4 * time.Hour), Actor: "user:ana", RequestID: "req-1", Action: "user.create", Object: name, AccountDeletedAt: now.Add(-3 * time.Hour)},
		}))
	}
}

func deletedFixtures() []fixture {
	const list, one = "/deleted-accounts", "/deleted-accounts/{id}"
	const words = "account deleted on "
	return []fixture{
		{screen: list, path: list, kind: "empty", api: deletedOf("", 0), want: []string{"No deleted accounts", "curl"}},
		{screen: list, path: list, kind: "one", api: deletedOf("Shop Ltd", 2), want: []string{"Shop Ltd", `href="/console/deleted-accounts/shop-1"`, "2 records"}},
		{screen: list, path: list + "?page=3", kind: "many", api: deletedOf("p", 200), want: []string{"shop-149", "page 3 of 4"}},
		{screen: list, path: list, kind: "long", api: deletedOf(longText, 2)},
		{screen: one, path: list + "/shop", kind: "one", api: deletedOf("alice", 0), want: []string{
			"alice", "deleted=shop", words + now.Add(-time.Hour).UTC().Format(deletionTime), words + now.Add(-3*time.Hour).UTC().Format(deletionTime),
		}},
		{screen: one, path: list + "/shop", kind: "unicode", api: deletedOf(textUnicode, 0)},
	}
}
