package egress

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	// maxHead bounds the status line and the headers of a proxy's response.
	maxHead = 16 << 10
	// maxInterim is how many 1xx responses may precede the final response.
	maxInterim = 100
)

// connect is HTTP's CONNECT (RFC 9110, section 9.3.6).
type connect struct{ address string }

func (connect) tunnel(c net.Conn, credentials model.Secret, host string, port uint16) error {
	target := net.JoinHostPort(host, strconv.Itoa(int(port)))
	resp, err := ask(c, "CONNECT "+target+" HTTP/1.1\r\nHost: "+target+"\r\n", credentials)
	if err != nil {
		return err
	}
	return resp.verdict(credentials)
}

// greet takes any response: squid has 501 for this request, and tinyproxy 400.
func (p connect) greet(c net.Conn, credentials model.Secret) (string, error) {
	resp, err := ask(c, "OPTIONS * HTTP/1.1\r\nHost: "+p.address+"\r\nMax-Forwards: 0\r\nConnection: close\r\n", credentials)
	if _, ok := errors.AsType[*RefusalError](err); ok {
		return "", &OutageError{Reason: reasonProtocol}
	} else if err != nil {
		return "", err
	}
	return resp.name(), nil
}

// response is the status and the headers of a proxy's response.
type response struct {
	code   int
	status string // with the reason phrase
	header http.Header
}

func (r response) name() string { return "HTTP " + strconv.Itoa(r.code) }

// ask adds the credentials to a request head, sends it, and returns the final response (RFC 9110, section
// 15.2).
func ask(c net.Conn, request string, credentials model.Secret) (response, error) {
	if !credentials.IsZero() {
		request += "Proxy-Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(credentials.Reveal())) + "\r\n"
	}
	if _, err := io.WriteString(c, request+"\r\n"); err != nil {
		return response{}, err
	}
	for range maxInterim + 1 {
		if r, err := readHead(c); err != nil || r.code/100 != 1 || r.code == http.StatusSwitchingProtocols {
			return r, err
		}
	}
	return response{}, invalid()
}

// readHead reads the status line and headers byte by byte, because the bytes after them belong to the
// destination.
func readHead(c net.Conn) (response, error) {
	var head []byte
	for b := make([]byte, 1); !bytes.HasSuffix(head, []byte("\n\r\n")) && !bytes.HasSuffix(head, []byte("\n\n")); {
		if _, err := io.ReadFull(c, b); err != nil {
			return response{}, err
		}
		if head = append(head, b[0]); head[0] != 'H' || len(head) > maxHead {
			return response{}, invalid()
		}
	}
	resp, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(head)), nil)
	if err != nil {
		return response{}, invalid() // the error would repeat what came
	}
	_ = resp.Body.Close()
	return response{resp.StatusCode, resp.Status, resp.Header}, nil
}

// verdict returns nil if the response opens the tunnel, and otherwise a *RefusalError.
func (r response) verdict(credentials model.Secret) error {
	if r.code/100 == 2 {
		return nil
	}
	e := &RefusalError{Kind: Rejected, Code: r.name()}
	squid := r.header.Get("X-Squid-Error") // its name for the error, and the errno of its system
	wait, later := retryAfter(r.header.Get("Retry-After"))
	switch {
	case strings.HasPrefix(squid, "ERR_DNS_FAIL"), strings.HasPrefix(squid, "ERR_INVALID_URL"):
		e.Kind = Unresolved
	case squid == "ERR_CONNECT_FAIL 111": // ECONNREFUSED of Linux
		e.Kind = Refused
	case r.code == http.StatusGatewayTimeout, squid == "ERR_CONNECT_FAIL 110": // ETIMEDOUT
		e.Kind = TimedOut
	case later && (r.code == http.StatusServiceUnavailable || r.code == http.StatusTooManyRequests) && !strings.HasPrefix(squid, "ERR_CONNECT_FAIL"):
		e.Kind, e.Code, e.wait = Overloaded, e.Code+" with Retry-After", wait
	case r.status == "403 Access denied": // tinyproxy, to a client outside its Allow lines
		e.Kind, e.about = Unwelcome, reasonClient
	case r.code/100 == 3, r.code == http.StatusForbidden, r.code == http.StatusUnavailableForLegalReasons, strings.HasPrefix(squid, "ERR_ACCESS_DENIED"),
		r.status == "407 Request rejected by proxy": // Smokescreen
		e.Kind = Denied
	case r.code == http.StatusProxyAuthRequired, r.code == http.StatusUnauthorized: // tinyproxy has 401 for a wrong password
		e.Kind, e.about = Unwelcome, unauthorized(credentials)
	case r.code == http.StatusMethodNotAllowed, r.code == http.StatusNotImplemented:
		e.Kind = Unwelcome
	case r.code == http.StatusInternalServerError, r.code == http.StatusBadGateway, r.code == http.StatusServiceUnavailable:
		e.Kind = Unreachable
	}
	return e
}

// retryAfter parses a Retry-After header, in seconds or as a date. given is true for an invalid value too,
// which still means that the proxy is overloaded.
func retryAfter(value string) (wait time.Duration, given bool) {
	if seconds, err := strconv.ParseUint(value, 10, 31); err == nil {
		wait = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(value); err == nil {
		wait = max(0, time.Until(at))
	}
	return wait, value != ""
}
