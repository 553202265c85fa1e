package connpool

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"
)

// ErrUnwanted is the result of a handshake that nobody needed when its turn came.
var ErrUnwanted = errors.New("the connection is no longer needed")

// Handshake describes one TLS handshake.
type Handshake struct {
	Account string
	Config  *tls.Config // with a ServerName
	// Wanted is asked when the first turn has come; nil: it is.
	Wanted func() bool
	// Connect is called when the ClientHello is ready. So lookups and connections are made
	// at the pace of the gate, and no receiver waits for a handshake to begin.
	Connect func() (net.Conn, error)
	// Timeout is for Connect, which has to keep it, and the handshake together. Waiting for
	// turns does not count, since it is not the receiver's fault. After it, the error is
	// os.ErrDeadlineExceeded.
	Timeout time.Duration
}

// Client connects and makes the handshake. An error of Connect is returned as it is.
func (g *Gate) Client(ctx context.Context, o Handshake) (*tls.Conn, error) {
	if err := g.begin(ctx, o.Account); err != nil {
		return nil, err
	}
	if o.Wanted != nil && !o.Wanted() {
		g.leave()
		return nil, ErrUnwanted
	}
	var unconnected error
	stop := func() bool { return true }
	c := &gatedConn{gate: g, turn: true}
	c.connect = func() error {
		c.deadline = time.Now().Add(o.Timeout)
		raw, err := o.Connect()
		unconnected = err
		if err != nil {
			return err
		}
		c.Conn, stop = raw, context.AfterFunc(ctx, func() { _ = raw.Close() })
		return raw.SetDeadline(c.deadline)
	}
	client := tls.Client(c, o.Config)
	err := client.HandshakeContext(context.WithoutCancel(ctx)) // it would close a conn that has no connection yet
	c.pause()
	c.gate, c.connect = nil, nil
	switch {
	case unconnected != nil:
		return nil, unconnected
	case !stop():
		return nil, context.Cause(ctx)
	case err == nil:
		// The receiver may have closed it already, and what it said before is still to be read.
		_ = c.SetDeadline(time.Time{})
		return client, nil
	case c.Conn != nil:
		_ = c.Close()
	}
	return nil, err
}

// gatedConn gives up the turn of its handshake whenever that waits for the network.
type gatedConn struct {
	net.Conn // nil before the first Write

	gate     *Gate // nil after the handshake
	turn     bool
	connect  func() error
	deadline time.Time
}

func (c *gatedConn) pause() {
	if c.turn {
		c.turn = false
		c.gate.leave()
	}
}

// Write implements net.Conn. After each, a handshake reads or ends.
func (c *gatedConn) Write(p []byte) (int, error) {
	if c.gate == nil {
		return c.Conn.Write(p)
	}
	c.pause()
	if c.Conn == nil {
		if err := c.connect(); err != nil {
			return 0, err
		}
	}
	return c.Conn.Write(p)
}

// Read implements net.Conn.
func (c *gatedConn) Read(p []byte) (int, error) {
	if c.gate == nil {
		return c.Conn.Read(p)
	}
	c.pause()
	n, err := c.Conn.Read(p)
	if n > 0 {
		began := time.Now()
		c.gate.resume()
		c.turn, c.deadline = true, c.deadline.Add(time.Since(began))
		_ = c.SetDeadline(c.deadline) // if it is closed, the next call says so
	}
	return n, err
}
