package rest

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api/forwarded"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// Options says what the API works with. Every interface and function must be set, unless it is
// tagged as optional.
type Options struct {
	// The configuration.
	Reader         ConfigReader
	Writer         ConfigWriter
	Opener         Opener
	Catalogue      func() *model.Catalogue
	Channels       Channels
	Defaults       Defaults
	SigningSecrets SigningSecrets
	Drops          Drops
	Tester         ConnectionTester
	// StoredURLs checks the URLs of profiles and token endpoints, and may take longer than URLs.
	StoredURLs URLPolicy
	// Processors are shared by the expressions of all accounts; nil: they take no turns.
	Processors *expr.Processors

	// Events.
	Events Events
	// URLs checks the URLs that events bring along.
	URLs         URLPolicy
	Intake       Intake
	Tracer       Tracer `api:"optional"`
	Archive      Archive
	Watcher      Watcher
	Destinations Destinations
	Resender     Resender
	Room         Room
	EventHealth  EventHealth
	Finder       Finder
	Puller       Puller
	Erasures     Erasures
	// Memory is how many bytes the process may use, of which compiled schemas get a share; zero: unknown.
	Memory int64

	// Accounts and signing in.
	PortalLinks PortalLinks
	// PortalOrigin is what portal links begin with; empty: the origin of the request.
	PortalOrigin string
	SingleSignOn SingleSignOn
	SignOuts     SignOutStore
	// TokenKeys returns the key that signs session and bearer tokens now, followed by those whose
	// tokens are still accepted. They are the same on every node.
	TokenKeys func() [][]byte
	// DeletedAuditAge is how long the audit logs of deleted accounts are kept.
	DeletedAuditAge time.Duration

	// The cluster.
	Cluster     Cluster
	Fleet       Fleet
	EventGroups EventGroups
	JoinTokens  JoinTokens
	MasterKeys  MasterKeys
	Backup      Backup
	// Drill reports whether the cluster was restored for practice.
	Drill func() bool

	// Ready are the checks of GET /readyz, and Balancer those that GET /readyz?balancer adds.
	Ready, Balancer []Check
	// Warnings are checks that GET /readyz tells of without being of another
	// opinion: the node serves, but for what they say.
	Warnings []Check
	// Alive returns why only a restart can help, without waiting; nil: never.
	Alive func() error `api:"optional"`
	// Gatherer is what GET /metrics shows; Registerer takes the metrics of the API.
	Gatherer   prometheus.Gatherer
	Registerer prometheus.Registerer `api:"optional"`
	// Metrics says who may read GET /metrics. Default MetricsOpen.
	Metrics MetricsAccess

	// TrustedProxies are believed when they say whom they got a request from.
	TrustedProxies forwarded.Proxies
	// Origins are those whose pages may call the API from a browser, as browsers write
	// them, or AnyOrigin.
	Origins []string
	Logger  hclog.Logger     `api:"optional"`
	Now     func() time.Time `api:"optional"` // nil: time.Now
	Version string
	Limits  Limits
}

// Complete checks the options and fills in their defaults.
func (o *Options) Complete() error {
	for field, value := range reflect.ValueOf(*o).Fields() {
		dependency := value.Kind() == reflect.Interface || value.Kind() == reflect.Func
		if dependency && value.IsNil() && field.Tag.Get("api") != "optional" {
			return fmt.Errorf("api: Options.%s is missing", field.Name)
		}
	}
	if s := o.SingleSignOn; s.Provider != nil && (s.Issuer == "" || s.SessionLimit <= 0) {
		return errors.New("api: Options.SingleSignOn needs Issuer and SessionLimit")
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	def(&o.Version, "dev")
	def(&o.Metrics, MetricsOpen)
	if !slices.Contains([]MetricsAccess{MetricsOpen, MetricsKey, MetricsOff}, o.Metrics) {
		return fmt.Errorf("api: Options.Metrics is %q, it must be open, key or off", o.Metrics)
	}
	o.Limits.fill()
	return nil
}

// Check is one named readiness check.
type Check struct {
	Name string
	// Run returns nil when the check passes. Its error text is shown.
	Run func(ctx context.Context) error
}

// MetricsAccess says who may read GET /metrics.
type MetricsAccess string

// The values of MetricsAccess. The figures are those of the node, never of an
// account, but they tell how busy it is.
const (
	MetricsOpen MetricsAccess = "open" // everybody who reaches the API
	MetricsKey  MetricsAccess = "key"  // callers with admin:cluster
	MetricsOff  MetricsAccess = "off"  // nobody
)
