package egress

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"example.com/belfry/fsm/model"
)

// maxHead bounds the status line and the headers of a proxy's response.
const maxHead = 16 << 10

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
func (p connect) greet(c net.Conn, credentials model.Secret) error {
	_, err := ask(c, "OPTIONS * HTTP/1.1\r\nHost: "+p.address+"\r\nMax-Forwards: 0\r\nConnection: close\r\n", credentials)
	return err
}

// response is what counts of a proxy's response.
type response struct {
	code   int
	status string // with the reason phrase
	squid  string // squid's name for the error, and the errno of its system
}

// ask completes a request and returns the response.
func ask(c net.Conn, request string, credentials model.Secret) (response, error) {
	if !credentials.IsZero() {
		request += "Proxy-Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(credentials.Reveal())) + "\r\n"
	}
	if _, err := io.WriteString(c, request+"\r\n"); err != nil {
		return response{}, err
	}
	// Byte by byte, because what follows belongs to the destination.
	var head []byte
	for b := make([]byte, 1); !bytes.HasSuffix(head, []byte("\n\r\n")) && !bytes.HasSuffix(head, []byte("\n\n")); {
		if _, err := io.ReadFull(c, b); err != nil {
			return response{}, err
		}
		if head = append(head, b[0]); head[0] != 'H' || len(head) > maxHead {
			return response{}, &OutageError{Reason: reasonProtocol}
		}
	}
	resp, err := http.ReadResponse(bufio.NewReader(bytes.NewReader(head)), nil)
	if err != nil {
		return response{}, &OutageError{Reason: reasonProtocol} // the error would repeat what came
	}
	_ = resp.Body.Close()
	return response{resp.StatusCode, resp.Status, resp.Header.Get("X-Squid-Error")}, nil
}

// verdict is nil for an open tunnel.
func (r response) verdict(credentials model.Secret) error {
	code := "HTTP " + strconv.Itoa(r.code)
	switch {
	case r.code/100 == 2:
		return nil
	case r.status == "403 Access denied": // tinyproxy, to a client outside its Allow lines
		return &OutageError{Reason: reasonClient, responds: true}
	case r.code == http.StatusForbidden, r.status == "407 Request rejected by proxy": // the second is Smokescreen's
		return &RefusalError{Denied, code}
	case r.code == http.StatusProxyAuthRequired, r.code == http.StatusUnauthorized: // tinyproxy has 401 for a wrong password
		return unauthorized(credentials)
	case strings.HasPrefix(r.squid, "ERR_DNS_FAIL"), strings.HasPrefix(r.squid, "ERR_INVALID_URL"):
		return &RefusalError{Unresolved, code}
	case r.squid == "ERR_CONNECT_FAIL 111": // ECONNREFUSED of Linux
		return &RefusalError{Refused, code}
	case r.code == http.StatusGatewayTimeout, r.squid == "ERR_CONNECT_FAIL 110": // ETIMEDOUT
		return &RefusalError{TimedOut, code}
	case r.code == http.StatusInternalServerError, r.code == http.StatusBadGateway, r.code == http.StatusServiceUnavailable:
		return &RefusalError{Unreachable, code}
	}
	return &OutageError{Reason: "rejects CONNECT with " + code, responds: true}
}
