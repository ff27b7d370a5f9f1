package cluster_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// floodMemory is what a node may take while it is flooded.
const floodMemory = 300 << 20

// Floods that cost their sender little: none takes more memory than a node may
// have, and callers from elsewhere are served meanwhile. In soak they are as
// large as they were found, without it a part of that.
func TestFloodsOfUnfinishedRequestsAreBounded(t *testing.T) {
	tier.Soak(t, "floods")
	c, err := nodes.New(nodes.Options{Binary: serverFor(t), Dir: t.TempDir(), Size: 1})
	if err != nil {
		t.Fatal(err)
	}
	n := c.Nodes[0]
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(c.Describe())
		}
		n.Kill()
	})
	restart(t, n)
	honest := &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{
		DisableKeepAlives: true, DialContext: (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP("127.0.0.9")}}).DialContext,
	}}
	api := "http://" + n.HTTP + "/v1/namespaces/default/"
	get := func() error { return succeeded(honest.Get(api + "groups")) }
	if err := succeeded(honest.Post(api+"configurations?configurationId=large", "application/json", largeConfiguration())); err != nil {
		t.Fatal(err)
	}
	for _, f := range []flood{
		{"bodies without their end", 400, sendBody, n.HTTP},
		{"announced bodies", 4000, announceBody, n.HTTP},
		{"calls of headers only", 10, sendHeaders, n.GRPC},
		{"calls that are cancelled at once", 10, sendResets, n.GRPC},
		{"silent connections", 1400, func(net.Conn) {}, n.GRPC},
		{"unread responses on one connection", 1, readNothing, n.GRPC},
		{"unread responses", 16, readNothing, n.GRPC},
		{"settings", 4, sendSettings, n.GRPC},
	} {
		t.Run(f.name, func(t *testing.T) {
			restart(t, n) // the process keeps the memory of the flood before for a while
			f.run(t, n, get)
		})
	}
}

func restart(t *testing.T, n *nodes.Node) {
	t.Helper()
	n.Kill()
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := n.WaitReady(ctx); err != nil {
		t.Fatal(err)
	}
}

type flood struct {
	name  string
	conns int
	send  func(net.Conn)
	to    string
}

// run floods a node while an honest caller asks it.
func (f flood) run(t *testing.T, n *nodes.Node, get func() error) {
	var done atomic.Int64
	for range f.conns {
		conn, err := net.Dial("tcp", f.to)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		go func() { f.send(conn); done.Add(1) }()
	}
	var times []time.Duration
	var most int64
	for done.Load() < int64(f.conns) || len(times) < 20 {
		begin := time.Now()
		if err := get(); err != nil {
			t.Errorf("an honest caller: %v", err)
		}
		times = append(times, time.Since(begin))
		most = max(most, memory(t, n.Pid()))
		if len(times) > 5000 {
			t.Fatal("the flood does not end")
		}
		time.Sleep(10 * time.Millisecond)
	}
	limit := int64(floodMemory)
	if raceEnabled { // the detector keeps a shadow of all memory
		limit *= 4
	}
	if most > limit {
		t.Errorf("the node takes %d MiB, want at most %d", most>>20, limit>>20)
	}
	slices.Sort(times)
	slow := times[len(times)*99/100]
	if slow > time.Second {
		t.Errorf("one in a hundred honest calls takes %s", slow)
	}
	t.Logf("memory at most %d MiB, %d honest calls, p99 %s, slowest %s", most>>20, len(times), slow, times[len(times)-1])
}

func succeeded(answer *http.Response, err error) error {
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d", answer.StatusCode)
	}
	return nil
}

// memory is the process's resident memory in bytes.
func memory(t *testing.T, pid int) int64 {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatalf("the node is gone: %v", err)
	}
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, "VmRSS:"); ok {
			kib, err := strconv.ParseInt(strings.TrimSpace(strings.TrimSuffix(strings.TrimSpace(value), "kB")), 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			return kib << 10
		}
	}
	t.Fatal("no VmRSS")
	return 0
}

// The floods end by themselves when the node closes their connection.
func sendBody(conn net.Conn) {
	const size = 4 << 20
	_ = conn.SetWriteDeadline(time.Now().Add(10 * time.Second))
	if _, err := fmt.Fprintf(conn, "POST /v1/namespaces/default/groups HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n", size); err != nil {
		return
	}
	_, _ = io.CopyN(conn, zeros{}, size-100)
}

func announceBody(conn net.Conn) {
	_, _ = io.WriteString(conn, "POST /v1/namespaces/default/groups HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4194304\r\n\r\n{")
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// sendHeaders opens 10,000 calls and sends a message on none.
func sendHeaders(conn net.Conn) {
	go discard(conn)
	sendCalls(conn, 10_000, "/autoscaling.v1.GroupService/GetGroup", nil)
}

// sendResets opens 100,000 calls and cancels each at once.
func sendResets(conn net.Conn) {
	go discard(conn)
	sendCalls(conn, 100_000, "/autoscaling.v1.GroupService/GetGroup", func(framer *http2.Framer, stream uint32) error {
		return framer.WriteRSTStream(stream, http2.ErrCodeCancel)
	})
}

// largeConfiguration returns a configuration of 3 MB, in JSON.
func largeConfiguration() io.Reader {
	var text strings.Builder
	text.WriteString(`{"provider": "sim", "image": "v1", "env": {"FIRST": ""`)
	for i := range 94 {
		fmt.Fprintf(&text, `, "V%d": "%s"`, i, strings.Repeat("x", 32_000))
	}
	text.WriteString("}}")
	return strings.NewReader(text.String())
}

// readNothing asks 400 times for the large configuration, and reads no response for 5 seconds.
func readNothing(conn net.Conn) {
	name := "namespaces/default/configurations/large"
	request := append([]byte{0, 0, 0, 0, byte(2 + len(name)), 0x0a, byte(len(name))}, name...)
	sendCalls(conn, 400, "/autoscaling.v1.ConfigurationService/GetConfiguration", func(framer *http2.Framer, stream uint32) error {
		return framer.WriteData(stream, true, request)
	})
	time.Sleep(5 * time.Second)
}

// sendSettings sends SETTINGS frames for 8 seconds. It connects again when the node closes the connection.
func sendSettings(conn net.Conn) {
	frames := bytes.Repeat([]byte{0, 0, 0, byte(http2.FrameSettings), 0, 0, 0, 0, 0}, 1000)
	for end := time.Now().Add(8 * time.Second); time.Now().Before(end); {
		_ = conn.SetDeadline(end)
		go discard(conn)
		_, err := io.WriteString(conn, http2.ClientPreface)
		for err == nil {
			_, err = conn.Write(frames)
		}
		_ = conn.Close()
		if conn, err = net.Dial("tcp", conn.RemoteAddr().String()); err != nil {
			return
		}
	}
	_ = conn.Close()
}

func discard(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

// sendCalls opens calls of a method, and continues each with next, unless it is nil.
func sendCalls(conn net.Conn, calls int, method string, next func(framer *http2.Framer, stream uint32) error) {
	_ = conn.SetWriteDeadline(time.Now().Add(10 * time.Second))
	if _, err := io.WriteString(conn, http2.ClientPreface); err != nil {
		return
	}
	framer := http2.NewFramer(conn, nil)
	if framer.WriteSettings() != nil {
		return
	}
	var block strings.Builder
	for i := range calls {
		block.Reset()
		encoder := hpack.NewEncoder(&block)
		for _, f := range [][2]string{
			{":method", "POST"}, {":scheme", "http"}, {":path", method}, {":authority", "x"},
			{"content-type", "application/grpc"}, {"te", "trailers"},
		} {
			_ = encoder.WriteField(hpack.HeaderField{Name: f[0], Value: f[1]}) // into memory
		}
		stream := uint32(2*i + 1)
		if framer.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: []byte(block.String()), EndHeaders: true}) != nil {
			return
		}
		if next != nil && next(framer, stream) != nil {
			return
		}
	}
}
