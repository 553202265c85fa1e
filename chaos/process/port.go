package process

import (
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
)

// maxClaims is how many of its latest ports a process keeps claimed. A node needs four.
const maxClaims = 1000

// claims holds a UDP socket for each TCP port that was handed out, oldest first.
var claims struct {
	sync.Mutex
	held []*net.UDPConn
}

// FreePorts returns a base such that each base+offset is a free loopback port. No node or
// other caller gets these ports while they are among the latest 1,000 of this process.
func FreePorts(offsets ...int) (base int, err error) {
	return searchPorts(func(base int) error {
		for _, offset := range offsets {
			l, err := claimPort(loopback, base+offset)
			if err != nil {
				return err
			}
			_ = l.Close()
		}
		return nil
	})
}

// freePort returns the address of one such port.
func freePort() (string, error) {
	l, err := listenLow(loopback)
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

// listenLow claims a port and listens on it.
func listenLow(at net.IP) (l *net.TCPListener, err error) {
	_, err = searchPorts(func(port int) (err error) {
		l, err = claimPort(at, port)
		return err
	})
	return l, err
}

// searchPorts tries ports below those that systems hand out, so that no listener on port 0
// takes one while its process is down.
func searchPorts(try func(port int) error) (port int, err error) {
	const first, count = 10_000, 20_000
	for range 200 {
		port = first + rand.IntN(count) //nolint:gosec // a port
		if err = try(port); err == nil {
			return port, nil
		}
	}
	return 0, fmt.Errorf("no free port: %w", err)
}

// claimPort listens on a TCP port. That port looks free while its node is down, so it is
// claimed first by binding the UDP port of that number, which other test processes see too.
func claimPort(at net.IP, port int) (*net.TCPListener, error) {
	claim, err := net.ListenUDP("udp", &net.UDPAddr{IP: loopback, Port: port})
	if err != nil {
		return nil, err
	}
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: at, Port: port})
	if err != nil {
		_ = claim.Close()
		return nil, err
	}
	keepClaim(claim)
	return l, nil
}

// keepClaim holds conn open, and releases the oldest claim beyond maxClaims.
func keepClaim(conn *net.UDPConn) {
	claims.Lock()
	defer claims.Unlock()
	if len(claims.held) == maxClaims {
		_ = claims.held[0].Close()
		claims.held = claims.held[1:]
	}
	claims.held = append(claims.held, conn)
}
