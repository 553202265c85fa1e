package objects

import "example.com/belfry/cmd/internal/cli/cmdutil"

// exampleOf returns the example of a verb, or of a command that all kinds share, such as "get profile".
func exampleOf(command string) string {
	return cmdutil.Examples(map[string][]string{
		"create": {
			"belfry create profile shop --webhook https://hooks.shop.example/belfry",
			"belfry create subscription reports --channel SMS --event DELIVERY --profile shop",
		},
		"create subscription": {"belfry create subscription reports --channel SMS --event DELIVERY --profile shop"},
		"create profile":      {"belfry create profile shop --webhook https://hooks.shop.example/belfry"},
		"create security":     {"belfry create security shop-hmac --type HMAC --algorithm HMAC_SHA_256 --secret-file shop.secret"},
		"create certificate": {
			"belfry create certificate shop-client --cert shop.crt --private-key shop.key",
			"belfry create certificate shop-client --cert shop.p12 --secret-file passphrase.txt",
		},
		"create account": {`belfry create account acme --name "Acme Ltd"`},
		"create key":     {"belfry create key event-service --scope events:write > service.key"},
		"create user":    {"belfry create user dev@acme --account acme --scope subscriptions:manage --scope events:read"},

		"get":                 {"belfry get subscriptions", "belfry get profile shop --output yaml"},
		"get subscription":    {"belfry get subscriptions --profile shop", "belfry get subscription reports"},
		"get profile":         {"belfry get profiles --sort health", "belfry get profile shop"},
		"get security":        {"belfry get security --unused", "belfry get security shop-hmac"},
		"get certificate":     {"belfry get certificates --in-use --expires-before 30d"},
		"get defaults":        {"belfry get defaults"},
		"get account":         {"belfry get accounts --sort name", "belfry get account acme"},
		"get key":             {"belfry get keys --account acme"},
		"get user":            {"belfry get users --account acme"},
		"get audit":           {"belfry get audit --from 24h"},
		"get deleted-account": {"belfry get deleted-accounts"},
		"get deleted-audit":   {"belfry get deleted-audit --account acme"},
		"get event":           {"belfry get events --profile shop --status RETRYING --from 1h"},
		"get dead-letter":     {"belfry get dead-letters --profile shop --from 24h"},
		"get erasure":         {"belfry get erasures --limit 10"},
		"get replay":          {"belfry get replays --limit 10"},

		"update":              {"belfry update profile shop --rate-limit 50", "belfry update profile shop --file changes.yaml"},
		"update subscription": {"belfry update subscription reports --profile shop --resource ShopSender"},
		"update profile": {
			"belfry update profile shop --webhook https://hooks.shop.example/v2",
			"belfry update profile shop --paused",
		},
		"update security": {"belfry update security shop-hmac --secret-file new.secret"},
		"update account":  {"belfry update account acme --payload-retention 24h"},
		"update key":      {"belfry update key zkwys0gxvdyc --expires 30d"},
		"update user":     {"belfry update user dev@acme --account acme --new-secret"},

		"delete":              {"belfry delete subscription reports", "belfry delete profile shop --yes"},
		"delete subscription": {"belfry delete subscription reports --channel SMS"},
		"delete profile":      {"belfry delete profile shop"},
		"delete security":     {"belfry delete security shop-hmac"},
		"delete certificate":  {"belfry delete certificate shop-client"},
		"delete channel":      {"belfry delete channel BILLING"},
		"delete account":      {"belfry delete account acme"},
		"delete key":          {"belfry delete key zkwys0gxvdyc"},
		"delete user":         {"belfry delete user dev@acme --account acme"},

		"renew": {"belfry renew certificate shop-2026 shop-2027 --cert shop.p12"},
	}[command]...)
}
