//go:build chaos && linux

package bench

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

// readRow is one row of the table.
type readRow struct {
	name string
	question
	want  expectation
	marks rowMarks
}

type rowMarks int

const (
	// readsAll marks a row whose work or result grows with the size by nature.
	readsAll rowMarks = 1 << iota
	// isJob marks one that cannot be repeated. Jobs come last, and none needs another.
	isJob
)

// expectation returns what is wrong with an answer, or "".
type expectation func(h *haystack, answer string) string

var (
	eventIDs = regexp.MustCompile(`\b(bulk|needle)(-[a-z]+)+-\d+\b`)
	cutOff   = regexp.MustCompile(`"(more|incomplete)": ?true|# incomplete|at least \d+ events|Counting stopped early|Not all earlier events were checked`)
)

// finds expects n events whose ids begin with prefix, and no others.
func finds(n int, prefix string) expectation {
	return func(_ *haystack, answer string) string {
		ids := slices.Compact(slices.Sorted(slices.Values(eventIDs.FindAllString(answer, -1))))
		if i := slices.IndexFunc(ids, func(id string) bool { return !strings.HasPrefix(id, prefix) }); i >= 0 {
			return "has " + ids[i]
		}
		if len(ids) != n {
			return fmt.Sprintf("%d of %d events", len(ids), n)
		}
		return ""
	}
}

// says expects a match of the pattern, in which {tenth} is the number of dead letters of the busy profile.
func says(pattern string) expectation {
	return func(h *haystack, answer string) string {
		pattern := strings.ReplaceAll(pattern, "{tenth}", strconv.Itoa(h.size/10+needles))
		if !regexp.MustCompile(pattern).MatchString(answer) {
			return "lacks `" + strings.ReplaceAll(pattern, "|", `\|`) + "`"
		}
		return ""
	}
}

func readRows() []readRow {
	const (
		profiles, since = "/events/1/profiles/", `{"from":"{began}"}`
		resend          = `{"filter":{"profileId":"quiet","status":"UNDELIVERED","from":"{began}"}}`
		catchUp         = `{"filter":{"channel":"SMS","subscriptionId":"late","from":"{began}"}}`
		endpointPage    = 15 // events on the page of a profile
	)
	var (
		full, none       = finds(pageEvents, ""), finds(0, "")
		rare, quiet      = finds(3*needles, "needle-rare"), finds(4*needles, "needle-quiet")
		quietDead, viber = finds(needles, "needle-quiet-dead"), finds(needles, "needle-viber")
		rareDead, held   = finds(needles, "needle-rare-dead"), finds(needles, "needle-held")
		oneDelivered     = finds(1, "needle-rare-delivered-0")
		onePending       = finds(1, "needle-rare-pending-0")
		oneDead          = finds(1, "needle-rare-dead-0")
		wouldSend10      = says(`(?m)^10 `)
		counts10, sent10 = says(`"count":10\b`), says(`"replayed":10\b`)
	)
	return []readRow{
		{"events", eventPage(""), full, 0},
		{"events, rare entity", eventPage("entityId=rare-entity"), rare, 0},
		{"events, rare application", eventPage("applicationId=rare-application"), rare, 0},
		{"events, rare resource", eventPage("resource=rare-delivered"), finds(needles, "needle-rare-delivered"), 0},
		{"events, rare user", eventPage("user=rare-user"), rare, 0},
		{"events, rare ordering key", eventPage("orderingKey=rare-key"), rare, 0},
		{"events, rare type", eventPage("event=CLICK"), rare, 0},
		{"events, rare channel", eventPage("channel=VIBER"), viber, 0},
		{"events, rare subscription", eventPage("subscriptionId=viber"), viber, 0},
		{"events, quiet profile", eventPage("profileId=quiet"), quiet, 0},
		{"events, quiet profile and DEAD", eventPage("profileId=quiet&status=DEAD"), quietDead, 0},
		{"events, quiet profile and PENDING", eventPage("profileId=held&status=PENDING"), held, 0},
		{"events, rare entity and DEAD", eventPage("entityId=rare-entity&status=DEAD"), rareDead, 0},
		{"events, rare entity and PENDING", eventPage("entityId=rare-entity&status=PENDING"), finds(needles, "needle-rare-pending"), 0},
		{"events, rare RETRYING", eventPage("status=RETRYING"), finds(needles, "needle-retrying"), 0},
		{"events, rare UNMATCHED", eventPage("status=UNMATCHED"), finds(needles, "needle-late"), 0},
		{"events, no DROPPED", eventPage("status=DROPPED"), none, 0},
		{"events, id", eventPage("eventId=needle-rare-delivered-0"), oneDelivered, 0},
		{"events, time range", eventPage("from={from}&to={to}"), finds(pageEvents, "needle-burst"), 0},
		{"events, common entity", eventPage("entityId=even-entity"), full, 0},
		{"events, common application", eventPage("applicationId=shop"), full, 0},
		{"events, common resource", eventPage("resource=delivered"), finds(pageEvents, "bulk-delivered"), 0},
		{"events, common user", eventPage("user=odd-user"), full, 0},
		{"events, common ordering key", eventPage("orderingKey=odd-key"), full, 0},
		{"events, common channel and type", eventPage("channel=SMS&event=DELIVERY"), full, 0},
		{"events, common subscription", eventPage("subscriptionId=delivered"), finds(pageEvents, "bulk-delivered"), 0},
		{"events, busy profile", eventPage("profileId=delivered"), finds(pageEvents, "bulk-delivered"), 0},
		{"events, common DELIVERED", eventPage("status=DELIVERED"), finds(pageEvents, "bulk-delivered"), 0},
		{"events, common PENDING", eventPage("status=PENDING"), full, 0},
		{"events, common DEAD", eventPage("status=DEAD"), full, 0},
		{"events, busy profile without DEAD", eventPage("profileId=delivered&status=DEAD"), none, 0},
		{"events, common values that rarely meet", eventPage("entityId=even-entity&user=odd-user"), finds(needles, "needle-mixed"), 0},
		{"events, common value of another field", eventPage("entityId=shop"), none, 0},
		{"events, small account", eventPage("accountId=small-0"), finds(needles, "bulk-small"), 0},
		{"search, delivered message", eventPage("search=m_needle_rare_delivered_0"), oneDelivered, 0},
		{"search, pending message", eventPage("search=m_needle_rare_pending_0"), onePending, 0},
		{"search, dead message", eventPage("search=m_needle_rare_dead_0"), oneDead, 0},
		{"search, phone number", eventPage("search=" + rarePhone), rare, 0},
		{"search, common value", eventPage("search=DELIVERED_TO_HANDSET"), full, 0},
		{"search, no match", eventPage("search=nowhere"), none, 0},
		{"search, all accounts", apiGet("/search/1/results?only=events&q=m_needle_rare_pending_0"), onePending, 0},
		{"search, also names", apiGet("/search/1/results?q=m_needle_rare_pending_0"), onePending, readsAll},
		{"one event, delivered", apiGet("/events/1/events/needle-rare-delivered-0"), oneDelivered, 0},
		{"one event, pending", apiGet("/events/1/events/needle-rare-pending-0"), onePending, 0},
		{"one event, dead", apiGet("/events/1/events/needle-rare-dead-0"), oneDead, 0},
		{"dead letters", deadPage(""), full, 0},
		{"dead letters, quiet profile", deadPage("profileId=quiet"), quietDead, 0},
		{"dead letters, rare type", deadPage("event=CLICK"), rareDead, 0},
		{"dead letters, channel without any", deadPage("channel=VIBER"), none, 0},
		{"dead letters, event id", deadPage("eventId=needle-rare-dead-0"), oneDead, 0},
		{"CSV, time range", apiCSV("/events/1/events?from={from}&to={to}"), finds(burstEvents, "needle-burst"), 0},
		{"CSV, rare entity", apiCSV("/events/1/events?entityId=rare-entity"), rare, 0},
		{"CSV, quiet profile", apiCSV("/events/1/events?profileId=quiet"), quiet, 0},
		{"CSV, its dead letters", apiCSV("/events/1/dead-letters?profileId=quiet"), quietDead, 0},
		{"usage", apiGet("/events/1/stats/usage?accountId=small-0"), says(`small-0`), 0},
		{"usage, all accounts", apiGet("/events/1/stats/usage?allAccounts=true"), says(`small-9\b`), readsAll},
		{"statistics", apiGet("/events/1/stats"), says(`"deadLetters":{tenth}\b`), 0},
		{"statistics, quiet profile", apiGet("/events/1/stats?profileId=quiet&window=24h"), says(`"delivered":30\b`), 0},
		{"statistics, its series", apiGet("/events/1/stats/series?profileId=quiet"), says(`"delivered":[1-9]`), 0},
		{"statistics, all accounts", apiGet("/events/1/stats?allAccounts=true"), says(`small-9\b`), readsAll},
		{"health", apiGet("/events/1/health"), says(`"profileId":"held"`), 0},
		{"health, all accounts", apiGet("/events/1/health?allAccounts=true"), says(`"accountId":"small-\d`), readsAll},
		{"health, cluster", apiGet("/cluster/1/health"), says(`"ready":true`), 0},
		{"destinations, quiet profile", apiGet("/events/1/destinations?profileId=held"), says(`"profileId":"held"`), 0},
		{"metrics", apiGet("/metrics"), says(`belfry_outbox_`), 0},
		{"accounts", apiGet("/accounts/1/accounts?size=10"), says(`small-\d`), 0},
		{"audit log", apiGet("/accounts/1/accounts/default/audit?size=10"), says(`subscription\.create`), 0},
		{"profiles", apiGet("/subscriptions/1/profiles?size=10"), says(`"profileId":"late"`), 0},
		{"profiles, search", apiGet("/subscriptions/1/profiles?search=quiet"), says(`"profileId":"quiet"`), readsAll},
		{"subscriptions", apiGet("/subscriptions/1/subscription?size=10"), says(`"subscriptionId":"late"`), 0},
		{"subscriptions, of a profile", apiGet("/subscriptions/1/subscription?profileId=quiet"), says(`"subscriptionId":"quiet"`), 0},
		{"subscriptions, search", apiGet("/subscriptions/1/subscription?search=quiet"), says(`"subscriptionId":"quiet"`), readsAll},
		{"subscriptions, sorted", apiGet("/subscriptions/1/subscription?sortBy=NAME&size=10"), says(`"subscriptionId":"dead"`), readsAll},
		{"count a resend", apiPost("/events/1/replays/count", resend), counts10, 0},
		{"count a resend, delivered", apiPost("/events/1/replays/count", strings.Replace(resend, "UNDELIVERED", "DELIVERED", 1)), says(`"count":30\b`), 0},
		{"count a catch-up", apiPost("/events/1/replays/count", catchUp), counts10, 0},
		{"count a recovery, failed", apiPost(profiles+"quiet/recover/count", since), counts10, 0},
		{"count a recovery, waiting", apiPost(profiles+"held/recover/count", since), counts10, 0},
		{"count a recovery, never sent", apiPost(profiles+"late/recover/count", since), counts10, 0},
		{"erasure dry run, event id", apiPost("/events/1/erasures?dryRun=true", `{"eventId":"needle-rare-dead-0"}`), oneDead, 0},
		{"erasure dry run, phone number", apiPost("/events/1/erasures?dryRun=true", `{"search":"+`+rarePhone+`"}`), says(`"events":30\b`), readsAll},

		{"events, rare entity", viaGo(func(ctx context.Context, h *haystack) (any, error) {
			var all []client.EventSummary
			for part := (client.Part{}); ; {
				page, err := h.admin.SearchEvents(ctx, event.Filter{EntityID: "rare-entity"}, part)
				all, part.Cursor = append(all, page.Events...), page.NextCursor
				if err != nil || part.Cursor == "" {
					return all, err
				}
			}
		}), rare, 0},
		{"search", viaGo(func(ctx context.Context, h *haystack) (any, error) {
			return h.admin.Search(ctx, client.Search{Only: "events", Text: "m_needle_rare_dead_0"})
		}), oneDead, 0},
		{"count a recovery", viaGo(func(ctx context.Context, h *haystack) (any, error) {
			return h.admin.CountRecovery(ctx, "quiet", client.RecoveryRequest{From: h.began})
		}), counts10, 0},

		{"search, also names", viaCommand("search m_needle_rare_pending_0"), onePending, readsAll},
		{"event", viaCommand("event needle-rare-dead-0"), oneDead, 0},
		{"dead-letters", viaCommand("dead-letters --profile quiet"), quietDead, 0},
		{"health", viaCommand("health --output json"), says(`"held"`), 0},
		{"stats", viaCommand("stats --profile quiet --output json"), says(`"delivered": 30\b`), 0},
		{"usage", viaCommand("usage --all-accounts"), says(`small-9\b`), readsAll},
		{"get subscriptions", viaCommand("get subscriptions --profile quiet"), says(`quiet +SMS|SMS +quiet`), 0},
		{"resend --dry-run", viaCommand("resend --profile quiet --from {began} --dry-run"), wouldSend10, 0},
		{"catch-up --dry-run", viaCommand("catch-up late --from {began} --dry-run"), wouldSend10, 0},
		{"recover-events --dry-run", viaCommand("recover-events quiet --from {began} --dry-run"), wouldSend10, 0},

		{"overview", viaConsole("/"), says(`/profiles/retrying`), readsAll},
		{"events", viaConsole("/events"), full, 0},
		{"events, rare entity", viaConsole("/events?entityId=rare-entity"), rare, 0},
		{"events, search, also names", viaConsole("/events?q=m_needle_rare_pending_0"), onePending, readsAll},
		{"palette, also names", viaConsole("/palette.json?q=m_needle_rare_dead_0"), oneDead, readsAll},
		{"one event", viaConsole("/events/needle-rare-dead-0"), oneDead, 0},
		{"dead letters, quiet profile", viaConsole("/dead-letters?profileId=quiet"), quietDead, 0},
		{"profiles", viaConsole("/profiles"), says(`/profiles/late`), 0},
		{"quiet profile", viaConsole("/profiles/quiet"), finds(endpointPage, "needle-quiet"), 0},
		{"subscriptions", viaConsole("/subscriptions"), says(`/subscriptions/SMS/late`), 0},
		{"hierarchy", viaConsole("/hierarchy"), says(`Profile late`), 0},
		{"accounts", viaConsole("/accounts"), says(`small-\d`), 0},

		{"endpoints", viaPortal("/endpoints"), says(`/endpoints/late`), 0},
		{"busy endpoint", viaPortal("/endpoints/delivered"), finds(endpointPage, "bulk-delivered"), 0},
		{"quiet endpoint", viaPortal("/endpoints/quiet"), finds(endpointPage, "needle-quiet"), 0},
		{"quiet endpoint, failed", viaPortal("/endpoints/quiet?status=failed"), quietDead, 0},
		{"quiet endpoint, pending", viaPortal("/endpoints/held?status=pending"), held, 0},
		{"events, search, also names", viaPortal("/events?q=" + rarePhone), rare, readsAll},
		{"recovery page", viaPortal("/endpoints/quiet/recover"), says(`id="count-failed">10<`), 0},

		{"backup save", viaCommand("backup save --events --out {dir}/backup"), says(`[1-9]\d+ dead letters`), readsAll | isJob},
		{"recover-events, nothing", viaCommand("recover-events unused --from {began} --yes"), says(`\b0 of 0 events`), isJob},
		{"recover-events", viaCommand("recover-events missing --from {began} --yes --output json"), says(`"replayed": 10\b`), isJob},
		{"resend", apiJob("/events/1/replays", resend, false), sent10, isJob},
		{"catch-up", apiJob("/events/1/replays", catchUp, false), sent10, isJob},
		{"recovery", apiJob(profiles+"lost/recover", since, false), sent10, isJob},
		{"recovery of the busy profile, to its first event", afterRepair(apiJob(profiles+"dead/recover", since, true)), says(`"replayed":[1-9]`), isJob},
	}
}
