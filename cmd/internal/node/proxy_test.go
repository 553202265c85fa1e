package node

import "testing"

func TestCommandLine(t *testing.T) {
	t.Parallel()
	got := commandLine([]string{"--portal-url=https://a.test", "--egress-proxy", "http://u:p@ss@proxy.test", "--join-token=@file"})
	if want := "--portal-url=https://a.test\x00--egress-proxy\x00http://[redacted]@proxy.test\x00--join-token=@file"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
