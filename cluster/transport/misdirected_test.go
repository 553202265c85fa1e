package transport

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// Who receives a stream that is meant for another server may read who calls, and
// serves nothing on it.
func TestMisdirected(t *testing.T) {
	t.Parallel()
	for name, network := range networks() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBook()
			got := make(chan string, 1)
			server := b.open(t, "server", network("server"), func(o *Options) {
				o.Misdirected = func(id string, c net.Conn) {
					var said [5]byte
					if _, err := io.ReadFull(c, said[:]); err != nil {
						t.Error(err)
					}
					got <- id + " " + string(said[:])
				}
			})
			stream, err := b.open(t, "client", network("client")).Raft("g")
			if err != nil {
				t.Fatal(err)
			}
			c, err := stream.Dial(raft.ServerAddress(RaftAddress("server.old", server.Addr())), time.Second)
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			if _, err := c.Write([]byte("hello")); err != nil {
				t.Fatal(err)
			}
			if s := <-got; s != "server.old hello" {
				t.Errorf("it was told %q", s)
			}
			if _, err := c.Read(make([]byte, 1)); err == nil {
				t.Error("the stream is still open")
			}
		})
	}
}
