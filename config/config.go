// Package config defines and loads all settings of a node. The field tags of [Config] generate
// the flags, the environment variables, the keys of the configuration file, the help and
// docs/reference/configuration.md.
//
// [Bind] registers the flags and returns the [Loader]. The package reads only the configuration
// file and secret files, and starts nothing. See DESIGN.md.
package config

//go:generate go run ../cmd/internal/gendocs ../docs/reference/configuration.md

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"example.com/belfry/fsm/model"
)

// Config is the configuration of one node. Use Default for one with the
// defaults in it; the zero value is not valid.
//
// Tags: flag is the name from which all others are made; default is parsed as
// if it had been typed; fixed marks a limit that may be Auto, and is its value in Default; enum, min and max
// bound the value; secret fields have no flag, unless the tag says so, and are never printed; reload says what
// becomes of a change while a node runs; shared fields must be the same on every node. The first field of a section
// carries its title.
type Config struct {
	NodeID    string       `section:"Node" flag:"node-id" arg:"ID" help:"Name of this node. It must be unique in the cluster and never change. 1 to 64 characters of A-Z a-z 0-9 - _ ."`
	DataDir   string       `flag:"data-dir" arg:"DIR" help:"Directory for everything the node stores. It is created if it does not exist."`
	Bootstrap bool         `flag:"bootstrap" reload:"first" help:"Create a new cluster. To start several nodes together, give all of them --bootstrap and the same --join addresses: the first node listed creates the cluster once all others have confirmed that they have none. Without --join, remove it after the first start: outside of --dev, a member of a larger cluster refuses it."`
	Join      []string     `flag:"join" reload:"first" arg:"HOST:PORT" help:"Peer address of a cluster member to join or, with --bootstrap, of each node of the new cluster. Can be repeated. A member uses it only to find nodes with new addresses."`
	AutoTLS   bool         `flag:"auto-tls" help:"Let the cluster issue the certificates of its nodes. With --bootstrap, this node creates the certificate authority and the master key. Other nodes join with --join-token, which implies --auto-tls and is needed only once."`
	JoinToken model.Secret `flag:"join-token" reload:"first" arg:"TOKEN" secret:"flag" help:"Join token from \"belfry cluster token\", or @FILE to read it from a file. A token admits one node, once, within an hour. Command lines are visible to all users of the machine. Ignored once the node belongs to the cluster."`
	Dev       bool         `flag:"dev" shared:"true" help:"Development mode: loopback addresses only, peers without TLS, webhooks to loopback and private addresses allowed, master key created in the data directory."`

	RejoinUnless string `flag:"rejoin-unless" arg:"FILE" help:"If this node was removed from its cluster, delete its old data at startup and rejoin, unless this file exists. The node creates the file once it is ready. In Kubernetes, put it in an emptyDir: then a new pod joins, and a restarted container stays out. Needs --join."`

	APIAddr       string `section:"Addresses" flag:"api-addr" arg:"HOST:PORT" default:"127.0.0.1:8600" help:"Listen address for the API, console, documentation, metrics and health checks."`
	PeerAddr      string `flag:"peer-addr" arg:"HOST:PORT" default:"127.0.0.1:8700" help:"Listen address for the other nodes of the cluster."`
	APIAdvertise  string `flag:"api-advertise" arg:"HOST:PORT" help:"API address that other nodes and clients use. Default: --api-addr. Required if that is a wildcard such as 0.0.0.0."`
	PeerAdvertise string `flag:"peer-advertise" arg:"HOST:PORT" help:"Peer address that other nodes connect to. Default: --peer-addr. Required if that is a wildcard such as 0.0.0.0."`
	AdminAddr     string `flag:"admin-addr" arg:"HOST:PORT" help:"Listen address for pprof and metrics without authentication. Empty: off. Use a loopback address."`

	MasterKeyFile string       `section:"Keys and TLS" flag:"master-key-file" arg:"FILE" help:"Master key ring that protects stored secrets, the same on every node. Create it with \"belfry cluster master-keys create\". Required unless --dev or --auto-tls is set; these create master.keys in the data directory by default."`
	AdminKey      model.Secret `flag:"admin-key" reload:"first" secret:"true" help:"First admin API key of account \"default\", at least 16 characters. Only used at bootstrap; without it, a key is generated and written to admin.key in the data directory."`
	AdminKeyFile  string       `flag:"admin-key-file" reload:"first" arg:"FILE" help:"File with the first admin API key, instead of BELFRY_ADMIN_KEY."`
	PeerTLSCert   string       `flag:"peer-tls-cert" arg:"FILE" help:"PEM certificate chain of this node for peer traffic. Required unless --dev or --auto-tls is set, or the node runs alone with a loopback peer address."`
	PeerTLSKey    string       `flag:"peer-tls-key" arg:"FILE" help:"PEM private key of --peer-tls-cert."`
	PeerTLSCA     string       `flag:"peer-tls-ca" arg:"FILE" help:"PEM certificates of the authority that signed the nodes' certificates. Other peers are rejected."`
	APITLS        string       `flag:"api-tls" default:"cert" enum:"cert,auto,off" help:"Source of the API's certificate. cert: --api-tls-cert, which is required unless --api-addr is a loopback address or --trusted-proxy is set. auto: the cluster's certificate authority, which clients trust with --ca; needs --auto-tls. off: plain HTTP on any address."`
	APITLSCert    string       `flag:"api-tls-cert" arg:"FILE" help:"PEM certificate chain of the API."`
	APITLSKey     string       `flag:"api-tls-key" arg:"FILE" help:"PEM private key of --api-tls-cert."`

	TrustedProxy   []string      `section:"Proxies and metrics" flag:"trusted-proxy" shared:"true" arg:"CIDR" help:"Network of proxies in front of the API. Only their Forwarded and X-Forwarded-For, -Proto and -Host headers are trusted. Can be repeated."`
	CORSOrigin     []string      `flag:"cors-origin" shared:"true" arg:"ORIGIN" help:"Origin, such as https://app.example.com, whose web pages may call the API from a browser; * allows every origin. Can be repeated. Pages need their own API key or token and cannot use a visitor's console session. Does not apply to /metrics."`
	HSTSMaxAge     time.Duration `flag:"hsts-max-age" shared:"true" default:"0s" min:"0s" max:"17520h" help:"How long browsers use only HTTPS for this host name, on every port, such as 365d. Sent as Strict-Transport-Security with responses over TLS, also that of a --trusted-proxy. 0 sends no header."`
	APIIdleTimeout time.Duration `flag:"api-idle-timeout" default:"2m" min:"1s" max:"1h" help:"How long the API keeps an idle connection open. Set it higher than the idle timeout of your load balancer."`
	Metrics        string        `flag:"metrics" shared:"true" default:"open" enum:"open,key,off" help:"Who may read /metrics at --api-addr: anyone (open), API keys with the scope admin:cluster (key), or no one (off). Metrics are always readable at --admin-addr."`

	OIDCIssuer           string        `section:"Single sign-on" flag:"oidc-issuer" shared:"true" arg:"URL" help:"Issuer of the OpenID Connect provider at which your staff sign in to the console, exactly as its discovery document has it. Empty: off."`
	OIDCClientID         string        `flag:"oidc-client-id" shared:"true" arg:"ID" help:"Client ID of belfry at the provider."`
	OIDCClientSecretFile string        `flag:"oidc-client-secret-file" arg:"FILE" help:"File with the client secret. It is read again when it changes."`
	OIDCConsoleURL       string        `flag:"oidc-console-url" shared:"true" arg:"ORIGIN" help:"Address at which staff reach the console, such as https://belfry.example.com. Register it with /console/sign-in/oidc/callback as the redirect URI."`
	OIDCRules            string        `flag:"oidc-rules" shared:"true" arg:"FILE" help:"YAML rules that give scopes to claims. It is read again when it changes."`
	OIDCScope            []string      `flag:"oidc-scope" shared:"true" arg:"SCOPE" help:"Scope of the provider to request besides openid, profile and email, such as groups. Can be repeated."`
	OIDCCA               string        `flag:"oidc-ca" shared:"true" arg:"FILE" help:"PEM certificates of private certificate authorities to trust for the provider."`
	OIDCSession          time.Duration `flag:"oidc-session" shared:"true" default:"8h" min:"5m" max:"12h" help:"Maximum length of a session, after which the provider is asked again."`
	OIDCOnly             bool          `flag:"oidc-only" shared:"true" help:"Refuse the passwords of users who are in the account default or have an admin: scope. API keys keep working."`

	PortalName        string   `section:"Customer portal" flag:"portal-name" shared:"true" arg:"NAME" help:"Name of your platform, which customers see in the portal."`
	PortalColor       string   `flag:"portal-color" shared:"true" arg:"#RRGGBB" help:"Colour of the portal's links and buttons. It is darkened or lightened if needed to keep text readable."`
	PortalLogo        string   `flag:"portal-logo" shared:"true" arg:"FILE" help:"Logo of the portal: an SVG, PNG, JPEG, GIF or WebP image of at most 256 KiB."`
	PortalURL         string   `flag:"portal-url" shared:"true" arg:"ORIGIN" help:"Address at which customers reach the portal, such as https://webhooks.example.com. Default: the address at which the portal link was requested."`
	PortalFrameOrigin []string `flag:"portal-frame-origin" shared:"true" arg:"ORIGIN" help:"Origin, such as https://app.example.com or https://*.example.com, whose pages may show the portal in an iframe. Can be repeated."`

	HeartbeatTimeout  time.Duration `section:"Cluster" flag:"heartbeat-timeout" shared:"true" default:"300ms" min:"50ms" max:"1m" help:"How long a follower waits for a heartbeat from the leader before it starts an election."`
	ElectionTimeout   time.Duration `flag:"election-timeout" default:"300ms" min:"50ms" max:"1m" help:"How long a candidate waits for votes before it starts another election. Must not be below --heartbeat-timeout."`
	LeaseTTL          time.Duration `flag:"lease-ttl" shared:"true" default:"1s" min:"100ms" max:"1m" help:"How long a node may continue to deliver without contact with the leader. Must not be below --heartbeat-timeout."`
	SnapshotThreshold int           `flag:"snapshot-threshold" default:"8192" min:"16" max:"10000000" help:"Number of log entries after which a snapshot is taken and the log is truncated. The event group keeps its state on disk and does this after at most 256 entries."`
	EventsLog         string        `flag:"events-log" default:"wal" enum:"wal,bolt" help:"Storage engine for the event group's log. It cannot be changed after the first start."`
	DeletedAuditAge   time.Duration `flag:"deleted-audit-age" shared:"true" default:"2160h" min:"1m" max:"87600h" help:"How long the audit log of a deleted account stays readable for admin:accounts. The leader's value applies."`

	MaxEventBytes  Bytes `section:"Events" flag:"max-event-bytes" shared:"true" default:"256KiB" min:"1KiB" max:"1MiB" help:"Maximum size of an event, including its payload."`
	MaxBodyBytes   Bytes `flag:"max-body-bytes" shared:"true" default:"4MiB" min:"1KiB" max:"64MiB" help:"Maximum size of a request body with events. Must not be below --max-event-bytes."`
	MaxBatchEvents int   `flag:"max-batch-events" shared:"true" default:"1000" min:"1" max:"1000" help:"Maximum number of events in a request."`

	IdempotencyWindow time.Duration `flag:"idempotency-window" shared:"true" default:"24h" min:"1m" max:"720h" help:"How long an eventId is remembered to recognize duplicates."`
	EventIDBytes      Bytes         `flag:"event-id-bytes" shared:"true" default:"5GiB" min:"64MiB" max:"1TiB" help:"Disk space for remembered eventIds: 50 bytes each, plus 2 bytes of memory. When it is full, the oldest are forgotten before --idempotency-window has passed. The leader's value applies."`
	AccountEventRate  int           `flag:"account-event-rate" default:"20000" min:"1" max:"10000000" help:"Maximum number of events per second that this node accepts from one account. Requests above the limit return 429."`
	KeyRequestRate    int           `flag:"key-request-rate" default:"100000" min:"1" max:"10000000" help:"Maximum number of requests per second, of all kinds, that this node accepts from one API key or user. Requests above the limit return 429."`
	MaxAccountBacklog int           `flag:"max-account-backlog" shared:"true" default:"auto" fixed:"2000000" min:"1" max:"100000000" help:"Maximum number of pending deliveries of one account. When it is reached, events for destinations that already have their equal share are rejected with 429. auto: as --max-backlog."`
	MaxBacklog        int           `flag:"max-backlog" shared:"true" default:"auto" fixed:"4000000" min:"1" max:"100000000" help:"Maximum number of pending deliveries of all accounts. Each uses 70 to 260 bytes of memory on every node. When it is reached, events of accounts that already have their share are rejected with 429; other accounts may exceed the limit by 50%. auto: by memory and disk, 1100000 with 1GiB of memory."`
	MinFreeDisk       Bytes         `flag:"min-free-disk" default:"512MiB" min:"0B" max:"1TiB" help:"Minimum free space in the file system of --data-dir. Below it, this node rejects events with 503; configuration changes are still accepted."`
	DeadLetterAge     time.Duration `flag:"dead-letter-age" shared:"true" default:"336h" min:"1m" max:"8760h" help:"How long dead letters are kept. The leader's value applies."`
	DeadLetterBytes   Bytes         `flag:"dead-letter-bytes" shared:"true" default:"auto" fixed:"1GiB" min:"1MiB" max:"1TiB" help:"Maximum space for dead letters with their events. It deletes none: when it is full, events of accounts above their share are rejected with 429. auto: an eighth of the disk, from 1GiB to 32GiB."`
	MaxDeadLetters    int           `flag:"max-dead-letters" shared:"true" default:"auto" fixed:"100000" min:"1" max:"100000000" help:"Maximum number of dead letters. It deletes none: when it is reached, events of accounts above their share are rejected with 429. auto: as many as fit into a sixteenth of the memory, at least 100000."`
	DeliverySlots     int           `section:"Delivery" flag:"delivery-slots" default:"0" min:"0" max:"65536" help:"Maximum number of concurrent webhook requests on this node. With 0, memory and the open file limit decide, up to 12288."`
	MemoryBudget      Bytes         `flag:"memory-budget" default:"32MiB" min:"1MiB" max:"64GiB" help:"Memory for the events of pending deliveries. The rest stays on disk."`
	EgressAllow       []string      `flag:"egress-allow" shared:"true" arg:"CIDR" help:"Private or special-purpose network that webhooks may use, also with plain HTTP. Can be repeated. The node's own addresses are always blocked."`
	EgressPorts       []uint16      `flag:"egress-ports" shared:"true" arg:"PORT" help:"Ports that webhooks may use. Empty: all ports."`
	RequireHTTPS      bool          `flag:"require-https" shared:"true" default:"true" help:"Refuse http:// URLs of webhooks, token endpoints and events, except for addresses in --egress-allow. Deliveries to stored webhooks that use one stay pending until it is changed. Default with --dev: false."`
	WebhookCA         string        `flag:"webhook-ca" shared:"true" arg:"FILE" help:"PEM certificates of private certificate authorities to trust for webhooks and token endpoints, in addition to those of the system."`
	HMACHeader        string        `flag:"hmac-header" shared:"true" arg:"NAME" help:"Header of the HMAC signature, for authentication settings that do not set their own. Without it, both X-Ib-Hmac-Signature and X-Hub-Signature are sent."`
	HMACEncoding      string        `flag:"hmac-encoding" shared:"true" default:"hex" enum:"hex,base64" help:"Encoding of the HMAC signature, for authentication settings that do not set their own."`
	AttemptLogAge     time.Duration `flag:"attempt-log-age" shared:"true" default:"168h" min:"1m" max:"8760h" help:"How long events and their delivery attempts are kept."`
	AttemptLogBytes   Bytes         `flag:"attempt-log-bytes" shared:"true" default:"auto" fixed:"1GiB" min:"1MiB" max:"1TiB" help:"Maximum disk space for the history of attempts on a node, with its copies from other nodes. When it is full, accounts that use more than their equal share lose their oldest attempts. auto: a quarter of the disk, from 1GiB to 64GiB."`
	UnmatchedBytes    Bytes         `flag:"unmatched-bytes" shared:"true" default:"auto" fixed:"256MiB" min:"0B" max:"1TiB" help:"Maximum disk space for events that matched no subscription, which are kept for a day. When it is full, accounts that use more than their equal share lose their oldest ones. 0 keeps none. auto: a sixteenth of the disk, from 256MiB to 16GiB."`

	BackupTo       string        `section:"Scheduled backups" flag:"backup-to" shared:"true" arg:"DIR|URL" help:"Turns on scheduled backups: s3://BUCKET/PREFIX or a directory, such as /var/backups/belfry. Needs a --master-key-file outside the data directory. One node takes and verifies each backup. Credentials, region and endpoint come from the AWS variables, files or role. Empty: off."`
	BackupInterval time.Duration `flag:"backup-interval" shared:"true" default:"24h" min:"1s" max:"720h" help:"Time between scheduled backups. The first is taken at once, the others at multiples of this time in UTC."`
	BackupEvents   bool          `flag:"backup-events" shared:"true" default:"true" help:"Include pending deliveries, dead letters and event IDs in scheduled backups. While a node verifies one, it needs the memory of its backlog a second time."`
	BackupKeep     int           `flag:"backup-keep" shared:"true" default:"14" min:"1" max:"100000" help:"Number of scheduled backups that are kept in a directory. Nothing is deleted from a bucket: give it a lifecycle rule."`

	HistoryArchive         string `section:"History archive" flag:"history-archive" shared:"true" arg:"DIR|URL" help:"Directory or s3://BUCKET/PREFIX that receives finished deliveries and unmatched events as compressed JSON lines by day. Add ?sse=AES256 or ?sse-kms-key-id=KEY for server-side encryption. Credentials, region and endpoint come from the AWS variables, files or role. Empty: off."`
	HistoryArchivePayloads bool   `flag:"history-archive-payloads" shared:"true" help:"Also archive payloads, searchable values and the responses of webhooks. Erasures and payload retention do not change files in the archive."`

	EgressProxy                string       `section:"Egress proxy" flag:"egress-proxy" shared:"true" arg:"URL" help:"Proxy for webhooks, token endpoints and connection tests: http://HOST:PORT, https://HOST:PORT or socks5://HOST:PORT. It may contain USER:PASSWORD@, but command lines are visible to all users of the machine. HTTPS_PROXY is ignored."`
	EgressProxyCredentials     model.Secret `flag:"egress-proxy-credentials" secret:"true" help:"USER:PASSWORD for the proxy."`
	EgressProxyCredentialsFile string       `flag:"egress-proxy-credentials-file" arg:"FILE" help:"File with USER:PASSWORD for the proxy, instead of BELFRY_EGRESS_PROXY_CREDENTIALS. It is read again when it changes."`
	EgressProxyCA              string       `flag:"egress-proxy-ca" arg:"FILE" help:"PEM certificates of private certificate authorities to trust for an https proxy, in addition to those of the system."`
	EgressProxyExcept          []string     `flag:"egress-proxy-except" shared:"true" arg:"DOMAIN|CIDR" help:"Domain with its subdomains, address or network that is reached without the proxy. Can be repeated. Private addresses also need --egress-allow."`
	EgressProxyResolves        bool         `flag:"egress-proxy-resolves" shared:"true" help:"Send host names to the proxy instead of resolving them and checking their addresses. Set this only if the proxy blocks private, loopback and metadata addresses."`

	DrainTimeout  time.Duration `section:"Process" flag:"drain-timeout" default:"30s" min:"1s" max:"10m" help:"Maximum time for a graceful shutdown, in which requests in flight finish and leadership is transferred. A second signal stops the node immediately."`
	ShutdownDelay time.Duration `flag:"shutdown-delay" default:"5s" min:"0s" max:"5m" help:"How long a node keeps serving after a stop signal while /readyz returns 503, so that load balancers can stop sending to it. Counts towards --drain-timeout, of which it uses at most half. Default with --dev: 0."`
	LogLevel      string        `flag:"log-level" reload:"taken" default:"info" enum:"trace,debug,info,warn,error" help:"Minimum severity of logged messages."`
	LogFormat     string        `flag:"log-format" default:"auto" enum:"auto,text,json" help:"Format of the log on standard error. auto: text on a terminal, otherwise JSON."`
	LogAudit      bool          `flag:"log-audit" shared:"true" help:"Also write every audit record to the log, for a collector. Needs --log-level info or lower."`

	// Fitted is no setting. It has the flags of the limits whose values Fit has chosen.
	Fitted []string
}

// Default returns a configuration in which every field has its default, but no limit is Auto. A node that is made
// of it, as in a test, is the same on every machine.
func Default() Config { return fill(func(f *field) string { return cmp.Or(f.fixed, f.def) }) }

// unset returns the configuration of a node to which no setting is given.
func unset() Config { return fill(func(f *field) string { return f.def }) }

func fill(text func(*field) string) Config {
	var c Config
	for _, f := range table {
		if text(f) == "" {
			continue
		}
		if err := f.set(&c, text(f)); err != nil {
			panic("config: default of --" + f.flag + ": " + err.Error()) // a fault of the struct above; the tests reach it
		}
	}
	return c
}

// BootstrapsAlone reports whether a production node with these settings would create a cluster on an empty disk,
// without asking any other node.
func (c Config) BootstrapsAlone() bool {
	return c.Bootstrap && len(c.Join) == 0 && c.JoinToken.IsZero() && !c.Dev
}

// FirstKeyFile is where the node that creates a cluster writes the admin key that it generates.
func (c Config) FirstKeyFile() string { return filepath.Join(c.DataDir, "admin.key") }

// AllowedNetworks returns the networks of EgressAllow.
func (c Config) AllowedNetworks() (networks []netip.Prefix, err error) {
	networks = make([]netip.Prefix, len(c.EgressAllow))
	for i, s := range c.EgressAllow {
		if networks[i], err = netip.ParsePrefix(s); err != nil {
			return nil, fmt.Errorf("--egress-allow: %w", err)
		}
	}
	return networks, nil
}
