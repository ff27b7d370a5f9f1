package programs

import (
	"bufio"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// database stands for what an application waits for. It responds to any number of queries concurrently, each after the
// same time. A query has the form of a URL's: "takes" replaces that time, "note" is remembered, and "bytes" is the result.
type database struct {
	port  int
	usual time.Duration
	delay atomic.Int64 // a time.Duration that is added
	notes sync.Map
}

func startDatabase(t *testing.T, address string, usual time.Duration) *database {
	listener, err := net.Listen("tcp", net.JoinHostPort(address, "0"))
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	d := &database{port: listener.Addr().(*net.TCPAddr).Port, usual: usual}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go d.respond(conn)
		}
	}()
	return d
}

func (d *database) respond(conn net.Conn) {
	defer conn.Close()
	line, _ := bufio.NewReader(conn).ReadString('\n')
	query, _ := url.ParseQuery(strings.TrimSpace(line))
	if query.Has("note") {
		d.notes.Store(query.Get("note"), true)
	}
	takes, err := time.ParseDuration(query.Get("takes"))
	if err != nil {
		takes = d.usual + time.Duration(d.delay.Load())
	}
	time.Sleep(takes)
	fmt.Fprintf(conn, "bytes=%s\n", query.Get("bytes"))
}
