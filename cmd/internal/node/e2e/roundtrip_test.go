package e2e

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"go.yaml.in/yaml/v3"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

var tripSeed = flag.Uint64("roundtrip.seed", 1, "seed of the objects of TestRoundTrip")

const (
	tripObjects     = 16  // of each kind at least; more until every member has occurred
	tripTries       = 200 // for one object, and objects of one kind
	tripCertificate = "client"
)

// tripKind is a kind of objects of the configuration.
type tripKind struct {
	name           string // on the command line
	written, shown string // schemas of the API document
	id             string // member
	list, page     string // paths in the API and in the console
	// field is one of its form, typed what a person enters there, and value what the member of that name is then.
	field, typed string
	value        any
}

// tripKinds are in the order in which they can be created.
var tripKinds = []tripKind{
	{"security", "SecurityCreateFull", "Security", "authId", "/subscriptions/1/security", "/authentication", "hosts", "*.example.com", []any{"*.example.com"}},
	{"profile", "ProfileCreateFull", "Profile", "profileId", "/subscriptions/1/profiles", "/profiles", "rateLimit", "77", 77.0},
	{"subscription", "SubscriptionCreate", "Subscription", "subscriptionId", "/subscriptions/1/subscription", "/subscriptions", "name", "typed", "typed"},
}

// tripObject names an object.
type tripObject struct {
	kind        *tripKind
	channel, id string
}

func (o tripObject) list() string { return strings.TrimSuffix(o.kind.list+"/"+o.channel, "/") }
func (o tripObject) path() string { return o.list() + "/" + o.id }
func (o tripObject) form() string {
	return o.kind.page + strings.TrimPrefix(o.path(), o.kind.list) + "/edit"
}

// args are those of a command about the object.
func (o tripObject) args(verb string, more ...string) []string {
	if o.channel != "" {
		more = append(more, "--channel", o.channel)
	}
	return append([]string{verb, o.kind.name, o.id}, more...)
}

// tripWorld is a node with generated objects, which every account gets a copy of.
type tripWorld struct {
	c       *nodetest.Cluster
	url     string
	pem     []byte // of tripCertificate
	objects []tripObject
	posted  map[string]map[string]any // by path
	// derived are the members that are shown and cannot be written, such as when a profile was disabled.
	derived []string
}

// tripAccount is an account of a tripWorld.
type tripAccount struct {
	*tripWorld
	t       *testing.T
	id, key string
	api     *client.Client
	want    map[string]map[string]any // the objects by path as the API showed them at first, with their secrets
}

func newTripWorld(t *testing.T) *tripWorld {
	t.Helper()
	w := &tripWorld{c: nodetest.NewCluster(t, 1), posted: map[string]map[string]any{}}
	w.url = "http://" + w.c.Nodes[0].APIAddr()
	cert := dispatchtest.NewCA(t).Client(t, tripCertificate)
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	w.pem = append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	doc, err := openapi3.NewLoader().LoadFromData(api.OpenAPI())
	if err != nil {
		t.Fatal(err)
	}
	a, m := w.account(t), newObjectMaker(t, *tripSeed)
	ids := map[string][]string{}
	m.known["security"] = func() any { return map[string]any{"authId": oneOfThese(m, ids["security"]...)} }
	m.known["profile"] = func() any { return map[string]any{"profileId": oneOfThese(m, ids["profile"]...)} }
	for i := range tripKinds {
		k := &tripKinds[i]
		written, shown := doc.Components.Schemas[k.written].Value, doc.Components.Schemas[k.shown].Value
		for name := range membersOf(shown) {
			if membersOf(written)[name] == nil {
				w.derived = append(w.derived, name)
			}
		}
		var stored []any
		for n := 0; n < tripObjects || len(unseen(written, shown, stored, "")) > 0 && n < tripTries; n++ {
			o := tripObject{kind: k, id: fmt.Sprintf(oneOfThese(m, "o%d", "0%d", "%d", "1e%d", "2026-01-%02d", "~%d", "A_b.%d"), n+10)}
			if k.name == "subscription" {
				m.channel = oneOfThese(m, model.Channels()...)
				if n%4 == 0 { // the only one with allAccounts
					m.channel, _ = model.ChannelByName(model.ChannelNotices)
				}
				o.channel = m.channel.Name
			}
			w.posted[o.path()] = a.invent(m, o, written)
			w.objects, ids[k.name], stored = append(w.objects, o), append(ids[k.name], o.id), append(stored, a.get(o, true))
		}
		if paths := slices.DeleteFunc(unseen(written, shown, stored, ""), func(p string) bool { return strings.HasPrefix(p, "profile.") }); len(paths) > 0 {
			t.Fatalf("no %s was stored with %v: give such a member an example in the API document", k.name, paths)
		}
	}
	return w
}

// invent draws an object until the node takes it.
func (a tripAccount) invent(m *objectMaker, o tripObject, schema *openapi3.Schema) map[string]any {
	object := m.draw(schema, "").(map[string]any)
	var err error
	for try := 1; try <= tripTries; try++ {
		object[o.kind.id] = o.id
		if err = a.api.Do(a.t.Context(), http.MethodPost, o.list(), object, nil); err == nil {
			return object
		}
		e, ok := errors.AsType[*model.Error](err)
		if !ok {
			break
		}
		if v := e.Violations(); len(v) == 0 || try%40 == 0 || !m.redraw(object, schema, "", oneOfThese(m, v...).Field) {
			object = m.draw(schema, "").(map[string]any)
		}
	}
	a.t.Fatalf("no %s is valid; the last: %v\n%#v", o.kind.name, object, err)
	return nil
}

// account makes one that has nothing but the client certificate.
func (w *tripWorld) account(t *testing.T) tripAccount {
	t.Helper()
	a := tripAccount{tripWorld: w, t: t, want: map[string]map[string]any{}}
	connect := func(key string) *client.Client {
		c, err := client.New(client.Options{BaseURLs: []string{w.url}, Key: client.Secret(key)})
		a.ok(err)
		t.Cleanup(c.CloseIdle)
		return c
	}
	admin := connect(nodetest.AdminKey)
	a.id, _ = api.HashKey(t.TempDir()) // another one each time
	_, err := admin.CreateAccount(t.Context(), a.id, "")
	a.ok(err)
	key, err := admin.CreateKey(t.Context(), a.id, client.NewKey{Scopes: append(model.PortalScopes(), model.ScopeAccountsManage, model.ScopeAdminEvents)})
	a.ok(err)
	a.key, a.api = key.Secret.Reveal(), connect(key.Secret.Reveal())
	_, err = a.api.CreateCertificate(t.Context(), client.NewCertificate{CertificateID: tripCertificate, Content: base64.StdEncoding.EncodeToString(w.pem)})
	a.ok(err)
	return a
}

// filled makes an account with all objects.
func (w *tripWorld) filled(t *testing.T) tripAccount {
	t.Helper()
	a := w.account(t)
	for _, o := range w.objects {
		a.ok(a.api.Do(t.Context(), http.MethodPost, o.list(), w.posted[o.path()], nil))
		a.want[o.path()] = a.get(o, true)
	}
	return a
}

func (a tripAccount) ok(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}

func (a tripAccount) get(o tripObject, reveal bool) (object map[string]any) {
	a.t.Helper()
	path := o.path()
	if reveal && o.kind.name == "security" {
		path += "?reveal=true"
	}
	a.ok(a.api.Do(a.t.Context(), http.MethodGet, path, nil, &object))
	if signing, _ := object["signing"].(map[string]any); reveal && signing["secret"] != nil {
		signing["secret"] = a.signingSecret(o.id)
	}
	return object
}

func (a tripAccount) signingSecret(profileID string) string {
	a.t.Helper()
	s, err := a.api.SigningSecret(a.t.Context(), profileID)
	a.ok(err)
	return s.SecretKey.Reveal()
}

// equal wants the objects as they were first stored.
func (a tripAccount) equal(after string) {
	a.t.Helper()
	for _, o := range a.objects {
		if diff := cmp.Diff(a.want[o.path()], a.get(o, true)); diff != "" {
			a.t.Errorf("%s after %s (-before +after):\n%s", o.path(), after, diff)
		}
	}
}

// copied wants equal objects in another account.
func (a tripAccount) copied(to tripAccount, by string) {
	a.t.Helper()
	derived := cmpopts.IgnoreMapEntries(func(name string, _ any) bool { return slices.Contains(a.derived, name) })
	for _, o := range a.objects {
		if diff := cmp.Diff(a.want[o.path()], to.get(o, true), derived); diff != "" {
			a.t.Errorf("%s, copied by %s (-original +copy):\n%s", o.path(), by, diff)
		}
	}
}

// unwritten runs do, and wants no record of it in the audit log.
func (a tripAccount) unwritten(what string, do func()) {
	a.t.Helper()
	newest := func() (r client.AuditRecord) {
		var page client.Page[client.AuditRecord]
		a.ok(a.api.Do(a.t.Context(), http.MethodGet, "/accounts/1/accounts/"+a.id+"/audit?size=1", nil, &page))
		return page.Results[0]
	}
	before := newest()
	do()
	if after := newest(); after.Index != before.Index {
		a.t.Errorf("%s wrote something: %+v", what, after)
	}
	a.equal(what)
}

// belfry runs a command with the key of the account, and gives its output.
func (a tripAccount) belfry(stdin string, env []string, args ...string) string {
	a.t.Helper()
	var out, notes bytes.Buffer
	o := cli.Options{Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &notes, Environ: append([]string{"BELFRY_URL=" + a.url, "BELFRY_API_KEY=" + a.key}, env...)}
	if code := cli.Run(a.t.Context(), o, args); code != cli.ExitOK {
		a.t.Errorf("belfry %s: exit code %d\n%s%s", strings.Join(args, " "), code, &out, &notes)
	}
	return out.String()
}

// Any valid object comes back equal, whichever way it is read and written again. The objects are drawn
// from the API document, so a new member takes part by being in there. -roundtrip.seed draws others.
func TestRoundTrip(t *testing.T) {
	t.Parallel()
	w := newTripWorld(t)
	for name, way := range map[string]func(tripAccount){
		"GET and PUT": tripByPUT, "Go client": tripByClient, "export and apply": tripByApply, "import": tripByImport, "belfry update": tripByUpdate,
		"console": func(a tripAccount) {
			u := newFormUser(a.t)
			u.submit(a.url+"/console/sign-in", url.Values{"key": {a.key}})
			tripByForms(a, u, a.url+"/console")
		},
		"portal": func(a tripAccount) {
			for _, o := range a.objects { // no link may change such a subscription, or its profile
				if s := a.want[o.path()]; s["allAccounts"] == true {
					delete(s, "allAccounts")
					a.ok(a.api.Do(a.t.Context(), http.MethodPut, o.path(), s, nil))
				}
			}
			l, err := a.api.CreatePortalLink(a.t.Context(), a.id, client.PortalLinkRequest{})
			a.ok(err)
			u := newFormUser(a.t)
			u.submit(l.URL.Reveal(), nil)
			tripByForms(a, u, a.url+"/portal/"+l.LinkID)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			way(w.filled(t))
		})
	}
}

func tripByPUT(a tripAccount) {
	for _, reveal := range []bool{false, true} {
		for _, o := range a.objects {
			if err := a.api.Do(a.t.Context(), http.MethodPut, o.path(), a.get(o, reveal), nil); err != nil {
				a.t.Errorf("PUT %s: %v", o.path(), err)
			}
		}
		a.equal(fmt.Sprintf("PUT (revealed: %t)", reveal))
	}
}

// tripByClient also creates copies: an update leaves alone what the client's types lack.
func tripByClient(a tripAccount) {
	ctx, copies := a.t.Context(), a.account(a.t)
	for _, o := range a.objects {
		var read, updated, created error
		switch o.kind.name {
		case "security":
			var s client.Security
			s, read = a.api.RevealSecurity(ctx, o.id)
			_, updated = a.api.UpdateSecurity(ctx, o.id, s)
			_, created = copies.api.CreateSecurity(ctx, s)
		case "profile":
			var p client.Profile
			var u client.ProfileUpdate
			p, read = a.api.Profile(ctx, o.id, client.Read{})
			if p.Signing != nil && p.Signing.Secret != "" {
				p.Signing.Secret = a.signingSecret(o.id)
			}
			b, err := json.Marshal(p)
			a.ok(errors.Join(err, json.Unmarshal(b, &u)))
			_, updated = a.api.UpdateProfile(ctx, o.id, u)
			_, err = copies.api.CreateProfile(ctx, client.Profile{ProfileID: o.id, Delivery: model.DeliveryPull})
			a.ok(err)
			u.Delivery = model.Opt[model.DeliveryMode]{Set: true, Null: p.Delivery == "", Value: p.Delivery}
			_, created = copies.api.UpdateProfile(ctx, o.id, u)
		case "subscription":
			var s client.Subscription
			s, read = a.api.Subscription(ctx, o.channel, o.id, client.Read{})
			_, updated = a.api.ReplaceSubscription(ctx, o.channel, o.id, s)
			s.Profile = client.Profile{ProfileID: s.Profile.ProfileID} // more would define a new one
			_, created = copies.api.CreateSubscription(ctx, o.channel, s)
		}
		if err := errors.Join(read, updated, created); err != nil {
			a.t.Errorf("%s: %v", o.path(), err)
		}
	}
	a.equal("an update")
	a.copied(copies, "the client")
}

// referenced gives the variables that the references in an exported object name, with the values in want.
func referenced(exported, want any) (env []string) {
	object, _ := exported.(map[string]any)
	if secret, ok := want.(string); ok && object["env"] != nil {
		return []string{fmt.Sprint(object["env"], "=", secret)}
	}
	members, _ := want.(map[string]any)
	for name, member := range object {
		env = append(env, referenced(member, members[name])...)
	}
	return env
}

// temporary reports whether an object goes when its receiver does, so that files leave it out.
func (a tripAccount) temporary(o tripObject) bool {
	object := a.want[o.path()]
	if profile, ok := object["profile"].(map[string]any); ok {
		object = a.want[fmt.Sprint("/subscriptions/1/profiles/", profile["profileId"])]
	}
	return object["temporary"] == true
}

var signingReference = regexp.MustCompile(`\bsecret: \{env: (\w+)\}`)

func tripByApply(a tripAccount) {
	dir, text := a.t.TempDir(), a.belfry("", nil, "export")
	file := filepath.Join(dir, "all.yaml")
	a.ok(errors.Join(os.WriteFile(file, []byte(text), 0o600), os.WriteFile(filepath.Join(dir, tripCertificate+".pem"), a.pem, 0o600)))
	a.belfry("", nil, "diff", "--file", file)
	a.belfry("", nil, "apply", "--file", file)
	a.equal("apply")

	var exported map[string][]map[string]any
	a.ok(yaml.Unmarshal([]byte(text), &exported))
	var env []string
	for _, s := range slices.Concat(slices.Collect(maps.Values(exported))...) {
		for _, k := range tripKinds {
			env = append(env, referenced(s, a.want[fmt.Sprint(k.list, "/", s[k.id])])...)
		}
	}
	// A new profile gets a generated secret only if the file names none.
	text = signingReference.ReplaceAllStringFunc(text, func(field string) string {
		name := signingReference.FindStringSubmatch(field)[1]
		if slices.ContainsFunc(env, func(set string) bool { return strings.HasPrefix(set, name+"=") }) {
			return field
		}
		return ""
	})
	a.ok(os.WriteFile(file, []byte(text), 0o600))
	copies := a.account(a.t)
	copies.belfry("", env, "apply", "--file", file)
	a.tripWorld = &tripWorld{derived: a.derived, objects: slices.DeleteFunc(slices.Clone(a.objects), a.temporary)}
	a.copied(copies, "apply")
}

func tripByImport(a tripAccount) {
	copies, env := a.account(a.t), []string{"BELFRY_FROM_API_KEY=" + a.key}
	secrets := map[string]map[string]map[string]any{"security": {}, "profiles": {}}
	var name func(into map[string]any, at string, shown, want any)
	name = func(into map[string]any, at string, shown, want any) {
		if shown == model.SecretMask {
			variable := fmt.Sprint("SECRET_", len(env))
			env, into[at] = append(env, fmt.Sprint(variable, "=", want)), map[string]string{"env": variable}
		}
		members, _ := shown.(map[string]any)
		for member, value := range members {
			name(into, memberAt(at, member), value, want.(map[string]any)[member])
		}
	}
	for _, o := range a.objects {
		into := map[string]any{}
		switch o.kind.name {
		case "security":
			secrets["security"][o.id] = into
			name(into, "", a.get(o, false)["credentials"], a.want[o.path()]["credentials"])
		case "profile":
			secrets["profiles"][o.id] = into
			name(into, "signing", a.get(o, false)["signing"], a.want[o.path()]["signing"])
		}
	}
	text, err := json.Marshal(secrets)
	file := filepath.Join(a.t.TempDir(), "secrets.json")
	a.ok(errors.Join(err, os.WriteFile(file, text, 0o600)))
	args := []string{"import", "--from", strings.Replace(a.url, "127.0.0.1", "localhost", 1), "--rate", "1000", "--secrets", file}
	copies.belfry("", env, args...)
	for _, o := range a.objects { // a generated secret arrives as a supplied one
		if o.kind.name != "profile" {
			continue
		}
		s, err := a.api.SigningSecret(a.t.Context(), o.id)
		a.ok(err)
		if s.InUse {
			signing := map[string]any{"secret": s.SecretKey.Reveal()}
			had, _ := a.want[o.path()]["signing"].(map[string]any)
			maps.Copy(signing, had)
			a.want[o.path()]["signing"] = signing
		}
	}
	a.copied(copies, "import")
	copies.belfry("", env, append(args, "--overwrite")...)
	a.copied(copies, "import --overwrite")
}

func tripByUpdate(a tripAccount) {
	for _, form := range []string{"yaml", "json", "secrets"} {
		for _, o := range a.objects {
			whole, err := json.Marshal(a.want[o.path()])
			a.ok(err)
			if form != "secrets" {
				whole = []byte(a.belfry("", nil, o.args("get", "--output", form)...))
			} else if o.kind.name != "security" {
				continue
			}
			a.belfry(string(whole), nil, o.args("update", "--file", "-")...)
		}
		a.equal("update --file with " + form)
	}
	flags := map[string]string{"hosts": "--host", "rateLimit": "--rate-limit", "name": "--name"}
	a.oneMember(func(o tripObject) { a.belfry("", nil, o.args("update", flags[o.kind.field], o.kind.typed)...) })
}

// oneMember has change set the field of each object's kind, and wants all other members as they were.
func (a tripAccount) oneMember(change func(tripObject)) {
	a.t.Helper()
	for _, o := range a.objects {
		if a.want[o.path()]["hosts"] != nil {
			continue // other hosts than these take its secrets again
		}
		change(o)
		want := maps.Clone(a.want[o.path()])
		want[o.kind.field] = o.kind.value
		if diff := cmp.Diff(want, a.get(o, true)); diff != "" {
			a.t.Errorf("%s after a change of %s (-want +got):\n%s", o.path(), o.kind.field, diff)
		}
	}
}

func tripByForms(a tripAccount, u formUser, base string) {
	save := func(o tripObject, typed url.Values) {
		if page := u.submit(base+o.form(), typed); !strings.Contains(page, "was saved") {
			a.t.Errorf("%s was not saved", o.form())
		}
	}
	a.savedAsOpened(func(o tripObject) { save(o, nil) })
	a.oneMember(func(o tripObject) { save(o, url.Values{o.kind.field: {o.kind.typed}}) })
}

// savedAsOpened wants that saving each form as it was opened writes nothing, but for an OAuth
// setting: that is written to discard its access tokens, and no member changes.
func (a tripAccount) savedAsOpened(save func(tripObject)) {
	saveAll := func(oauth bool) {
		for _, o := range a.objects {
			if (a.want[o.path()]["type"] == string(model.CredentialsOAuth)) == oauth {
				save(o)
			}
		}
	}
	saveAll(true)
	a.unwritten("saving a form as it was opened", func() { saveAll(false) })
}
