//go:build interop

package webhook_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/webhook"
)

// nginx and HAProxy compress when a profile's header asks for it, and "deflate" has two formats.
func TestInterop_compressed(t *testing.T) {
	t.Parallel()
	text := "accepted" + strings.Repeat(", thank you", 30)
	dir, write := publicFiles(t)
	app := dispatchtest.New(t, dispatchtest.Options{})
	app.Always(dispatchtest.Answer{Header: http.Header{"Content-Type": {"text/plain"}}, Body: []byte(text)})
	at, conf := map[string]string{"nginx": dispatchtest.ReserveAddress(t)}, "defaults\n mode http\n timeout connect 20s\n timeout client 20s\n timeout server 20s\n"
	for _, algorithm := range []string{"gzip", "deflate", "raw-deflate"} {
		at[algorithm] = dispatchtest.ReserveAddress(t)
		conf += fmt.Sprintf("listen %s\n bind %s\n compression algo %[1]s\n server app %[3]s\n", algorithm, at[algorithm], strings.TrimPrefix(app.URL, "http://"))
	}
	haproxy := start(t, need(t, "haproxy"), "-db", "-n", "100", "-f", write("haproxy.conf", conf))
	nginx := start(t, need(t, "nginx"), "-p", dir, "-c", write("nginx.conf", fmt.Sprintf(`daemon off; master_process off; pid %[1]s/pid; error_log stderr; events {}
http {
  client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s; access_log off;
  server { listen %s; gzip on; gzip_types text/plain; return 200 "%s"; }
}`, dir, at["nginx"], text)))
	poll(haproxy, t, "HAProxy listens", func() bool { return listens(t, at["raw-deflate"]) })
	poll(nginx, t, "nginx listens", func() bool { return listens(t, at["nginx"]) })
	s := newSender(t, nil)
	for name, address := range at {
		d := newDestination("http://" + address)
		d.Headers, d.ResponseBodyRegex = map[string]string{"Accept-Encoding": "gzip, deflate"}, "^accepted"
		res := send(t, s, d, name)
		if res.Class != webhook.ClassOK || string(res.Body) != text || !strings.Contains(strings.ToLower(fmt.Sprint(res.ResponseHeaders)), "content-encoding") {
			t.Errorf("%s: %+v", name, res)
		}
	}
}

// HAProxy leaves a TCP connection with the server that it drains.
func TestInterop_balancerSwitches(t *testing.T) {
	t.Parallel()
	for _, fresh := range []bool{true, false} {
		t.Run(fmt.Sprint("fresh=", fresh), func(t *testing.T) {
			t.Parallel()
			ca := dispatchtest.NewCA(t)
			server := func() (*dispatchtest.Receiver, string) {
				r := dispatchtest.New(t, dispatchtest.Options{HTTP1: fresh, TLS: &tls.Config{Certificates: []tls.Certificate{ca.Server(t, "127.0.0.1")}}})
				return r, strings.TrimPrefix(r.URL, "https://")
			}
			blue, blueAt := server()
			green, greenAt := server()
			front, admin := dispatchtest.ReserveAddress(t), dispatchtest.ReserveAddress(t)
			_, write := publicFiles(t)
			alive := start(t, need(t, "haproxy"), "-db", "-n", "100", "-f", write("conf", fmt.Sprintf(`global
 stats socket ipv4@%s level admin
listen app
 bind %s
 timeout connect 20s
 timeout client 20s
 timeout server 20s
 server blue %s
 server green %s backup
`, admin, front, blueAt, greenAt)))
			poll(alive, t, "HAProxy listens", func() bool { return listens(t, admin) })
			s, d := newSender(t, func(o *webhook.SenderOptions) { o.RootCAs = ca.Pool }), newDestination("https://"+front)
			wantOK(t, send(t, s, d, "before"))

			c, err := net.Dial("tcp", admin)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			io.WriteString(c, "set server app/blue state drain\n")
			io.Copy(io.Discard, c)
			blue.Always(dispatchtest.Answer{Status: http.StatusServiceUnavailable})
			for range map[bool]int{true: 1, false: 2}[fresh] {
				if res := send(t, s, d, "retired"); res.StatusCode != http.StatusServiceUnavailable {
					t.Fatalf("%+v", res)
				}
			}
			wantOK(t, s.Send(t.Context(), &webhook.Request{Destination: d, WebhookID: "again", Body: []byte("{}"), LookUp: true, Fresh: fresh}))
			wantOK(t, send(t, s, d, "after"))
			if len(green.Arrivals()) != 2 {
				t.Errorf("the new server has got %d requests", len(green.Arrivals()))
			}
		})
	}
}
