package model

import (
	"strconv"
	"strings"
	"testing"
)

func TestHostOf(t *testing.T) {
	t.Parallel()
	for url, want := range map[string]string{
		"https://Hooks.Shop.example/in?to=https://x.example": "hooks.shop.example", "http://shop.example:8443": "shop.example", "https://shop.example.:1/": "shop.example",
		"https://u:p@shop.example:1/@x": "shop.example", "https://shop.example\\@thief.example/": "shop.example", "https://[2001:DB8::0:1]:8443/": "2001:db8::1", "https://[2001:db8::1]#x": "2001:db8::1",
		"https://192.0.2.1:80/": "192.0.2.1", "shop.example": "", "": "",
	} {
		if got := HostOf(url); got != want {
			t.Errorf("%s: %s, want %s", url, got, want)
		}
	}
}

func TestAllowsHost(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		hosts, host string
		want        bool
	}{
		{"", "thief.example", true},
		{"shop.example", "shop.example", true},
		{"shop.example", "hooks.shop.example", false},
		{"shop.example", "notshop.example", false},
		{"shop.example", "", false},
		{"*.shop.example", "shop.example", false},
		{"*.shop.example", "hooks.shop.example", true},
		{"*.shop.example", "a.b.shop.example", true},
		{"*.shop.example", ".shop.example", false},
		{"*.shop.example", "notshop.example", false},
		{"*.shop.example", "shop.example.thief.example", false},
		{"a.example 2001:db8::1", "2001:db8::1", true},
		{"a.example 2001:db8::1", "2001:db8::2", false},
	} {
		if got := AllowsHost(strings.Fields(tt.hosts), tt.host); got != tt.want {
			t.Errorf("%q allows %q: %t", tt.hosts, tt.host, got)
		}
	}
}

func TestHostsWithin(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		inner, outer string
		want         bool
	}{
		{"", "", true},
		{"a.example", "", true},
		{"", "a.example", false},
		{"a.example", "a.example b.example", true},
		{"a.example c.example", "a.example b.example", false},
		{"x.a.example *.x.a.example *.a.example", "*.a.example", true},
		{"a.example", "*.a.example", false},
		{"*.a.example", "x.a.example", false},
		{"*.example", "*.a.example", false},
	} {
		if got := HostsWithin(strings.Fields(tt.inner), strings.Fields(tt.outer)); got != tt.want {
			t.Errorf("%q within %q: %t", tt.inner, tt.outer, got)
		}
	}
}

func TestValidateSecurity_hosts(t *testing.T) {
	t.Parallel()
	var most []string
	for i := range MaxHosts {
		most = append(most, "h"+strconv.Itoa(i)+".example")
	}
	label := strings.Repeat("a", maxHostLabel)
	const form = "must be a host"
	for _, tt := range []struct {
		hosts []string
		want  string // field and how its text begins, "" for none
	}{
		{nil, ""},
		{most, ""},
		{append(most, "one.more"), "hosts must have at most 64 items"},
		{[]string{"hooks.example.com", "*.example.com", "localhost", "my_host.internal", "xn--bcher-kva.example", "192.0.2.1", "2001:db8::1", label + ".example"}, ""},
		{[]string{"a.example", "b.example", "a.example"}, "hosts[2] must not be repeated"},
		{[]string{label + "a.example"}, "hosts[0] " + form},
		{[]string{"a.example", "https://b.example"}, "hosts[1] " + form},
		{[]string{"a.example:443"}, "hosts[0] " + form},
		{[]string{"a.example/in"}, "hosts[0] " + form},
		{[]string{"A.example"}, "hosts[0] " + form},
		{[]string{"bücher.example"}, "hosts[0] " + form},
		{[]string{""}, "hosts[0] " + form},
		{[]string{"*"}, "hosts[0] " + form},
		{[]string{"*."}, "hosts[0] " + form},
		{[]string{"*.*.example"}, "hosts[0] " + form},
		{[]string{"a.*.example"}, "hosts[0] " + form},
		{[]string{"*.192.0.2.1"}, "hosts[0] " + form},
		{[]string{"2130706433"}, "hosts[0] " + form},
		{[]string{"0x7f000001"}, "hosts[0] " + form},
		{[]string{"::ffff:192.0.2.1"}, "hosts[0] " + form},
		{[]string{"fe80::1%eth0"}, "hosts[0] " + form},
	} {
		s := Security{Account: "a", ID: "s", Type: CredentialsBasic, Username: "u", Hosts: tt.hosts}
		var v Violations
		ValidateSecurity(s, map[SecretField]Secret{FieldPassword: NewSecret("p")}, "", &v)
		got := ""
		for _, e := range v.list {
			got += e.Field + " " + e.Message
		}
		if tt.want == "" && got != "" || !strings.HasPrefix(got, tt.want) {
			t.Errorf("%.3q: %q, want %q", tt.hosts, got, tt.want)
		}
	}
}
