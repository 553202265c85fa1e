package server

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/job"
)

// notifyTimeout is how long a notification may wait for a service manager that does not read.
const notifyTimeout = 5 * time.Second

// supervisor tells the service manager how the process is, by the protocol of
// sd_notify(3): datagrams of lines to the socket that NOTIFY_SOCKET names. All of
// it does nothing without that variable.
type supervisor struct {
	conn *net.UnixConn
	log  hclog.Logger
	// every is how often the watchdog wants a sign of life; 0: never.
	every time.Duration
	// timeout bounds one message.
	timeout time.Duration
}

func newSupervisor(o *cmdutil.Options, log hclog.Logger) *supervisor {
	s := &supervisor{log: log, timeout: notifyTimeout}
	path := o.Getenv("NOTIFY_SOCKET")
	if path == "" {
		return s
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: path, Net: "unixgram"}) // "@" begins an abstract name here too
	if err != nil {
		log.Warn("cannot report the node's status to the service manager", "error", err)
		return s
	}
	s.conn = conn
	if pid := o.Getenv("WATCHDOG_PID"); pid == "" || pid == strconv.Itoa(os.Getpid()) {
		if usec, err := strconv.ParseInt(o.Getenv("WATCHDOG_USEC"), 10, 64); err == nil && usec > 0 {
			s.every = time.Duration(usec) * time.Microsecond / 2
		}
	}
	return s
}

func (s *supervisor) close() {
	if s.conn != nil {
		_ = s.conn.Close()
	}
}

// tell sends assignments. One that gets lost is no reason to end.
func (s *supervisor) tell(lines ...string) {
	if s.conn == nil {
		return
	}
	_ = s.conn.SetWriteDeadline(time.Now().Add(s.timeout)) // if it is closed, Write says so
	if _, err := s.conn.Write([]byte(strings.Join(lines, "\n"))); err != nil {
		s.log.Debug("the service manager does not listen", "error", err)
	}
}

func (s *supervisor) ready(status string) { s.tell("READY=1", "STATUS="+status) }

// reloading must come with the time since systemd 253, by which it knows that
// this is the answer to its signal.
func (s *supervisor) reloading() {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil {
		s.log.Debug("the monotonic clock cannot be read", "error", err)
	}
	s.tell("RELOADING=1", "MONOTONIC_USEC="+strconv.FormatInt(now.Nano()/int64(time.Microsecond), 10), "STATUS=reloading")
}

// stopping asks for the time that the stop may take.
func (s *supervisor) stopping(most time.Duration) {
	s.tell("STOPPING=1", fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", (most+fastStop).Microseconds()), "STATUS=stopping, within "+most.String())
}

// watch gives a sign of life as often as the watchdog asks for it, until ctx
// ends, but none while the node hangs.
func (s *supervisor) watch(ctx context.Context, n cmdutil.Node) {
	if s.conn == nil || s.every == 0 {
		return
	}
	hangs := false
	for ok := true; ok; ok = job.Sleep(ctx, s.every) {
		err := n.Alive()
		if err == nil {
			s.tell("WATCHDOG=1")
		} else if !hangs {
			s.log.Error("the node is unresponsive; waiting for the service manager to restart it", "error", err)
			s.tell("STATUS=unresponsive: " + cmdutil.OneLine(err.Error()))
		}
		hangs = err != nil
	}
}
