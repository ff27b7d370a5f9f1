package cluster_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/asctl/as/internal/trust/pki"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

const (
	smallNodeMemory = 768 << 20
	floodedGroups   = 10
	floodTimeout    = 5 * time.Minute // a request may be last in a full backlog, on a busy machine
)

// poolFlood opens connections, sends on each, and keeps them open.
type poolFlood struct {
	name     string
	conns    int
	protocol string // of TLS; empty: none
	send     func(conn net.Conn, host string)
}

func TestFloodsOfAPoolLeaveASmallNodeServingOtherGroups(t *testing.T) {
	tier.Soak(t, "floods")
	head := func(fields int, rest string) func(net.Conn, string) {
		var text bytes.Buffer
		for n := range fields {
			text.WriteString(strconv.FormatInt(int64(n), 36) + ":\r\n")
		}
		text.WriteString(rest)
		return func(conn net.Conn, host string) {
			fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: %s\r\n", host)
			conn.Write(text.Bytes())
		}
	}
	largest := head(990, "Cookie: "+strings.Repeat("x", 55_000)+"\r\nConnection: close\r\n\r\n")
	for _, f := range []poolFlood{
		{"9000 fields", 10_000, "", head(9000, "\r\n")},
		{"990 fields without an end", 10_000, "", head(990, "")},
		{"9000 fields without an end in TLS", 3000, "http/1.1", head(9000, "")},
		{"the largest heads that are held", 10_000, "", largest},
		{"a target that hangs", 10_000, "", func(conn net.Conn, _ string) { largest(conn, "hung.test") }},
		{"held uploads of HTTP2", 40, "h2", sendStreams(256 << 10)},
		{"streams without a window", 400, "h2", func(conn net.Conn, _ string) { sendStreams(0)(conn, "none.test") }},
	} {
		t.Run(f.name, f.run)
	}
}

func (f poolFlood) run(t *testing.T) {
	n := startSmallNode(t, f.protocol != "")
	url := "http://" + n.Balancer
	if f.protocol != "" {
		url = "https://" + n.Balancer
	}
	var next atomic.Int32
	var senders sync.WaitGroup
	defer senders.Wait()
	for source := range 20 {
		dialer := net.Dialer{Timeout: floodTimeout, LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(1+source))}}
		senders.Go(func() {
			for i := int(next.Add(1)); i <= f.conns; i = int(next.Add(1)) {
				bare, err := dialer.Dial("tcp", n.Balancer)
				if err != nil {
					t.Errorf("connection %d: %v", i, err)
					next.Add(int32(f.conns))
					return
				}
				t.Cleanup(func() { bare.Close() })
				conn := bare
				if conn.SetDeadline(time.Now().Add(floodTimeout)); f.protocol != "" {
					conn = tls.Client(bare, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{f.protocol}})
				}
				f.send(conn, fmt.Sprintf("g%d.test", i%floodedGroups))
			}
		})
	}
	honest := &http.Client{Timeout: floodTimeout, Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}}
	request, _ := http.NewRequest(http.MethodGet, url, nil)
	request.Host = "shop.test"
	var most int64
	var slowest time.Duration
	served := 0
	for after := 0; after < 100; served++ {
		began := time.Now()
		if err := succeeded(honest.Do(request)); err != nil {
			t.Fatalf("another group's request, at %d MiB: %v", most>>20, err)
		}
		slowest = max(slowest, time.Since(began))
		if most = max(most, peakMemory(n.Pid())); int(next.Load()) >= f.conns+20 {
			after++
		}
		time.Sleep(20 * time.Millisecond)
	}
	if t.Logf("at most %d MiB; %d requests of another group served, the slowest in %s", most>>20, served, slowest); most > smallNodeMemory {
		t.Error("the node takes more memory than it has")
	}
}

func peakMemory(pid int) (bytes int64) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	fmt.Sscan(rest, &bytes)
	return bytes << 10
}

// sendStreams opens all streams that a connection may have, each with a part of a body and no window for its response.
func sendStreams(body int) func(net.Conn, string) {
	return func(conn net.Conn, host string) {
		go discard(conn)
		io.WriteString(conn, http2.ClientPreface)
		framer := http2.NewFramer(conn, nil)
		framer.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize})
		var block bytes.Buffer
		encoder := hpack.NewEncoder(&block)
		for name, value := range map[string]string{":method": "POST", ":scheme": "https", ":path": "/", ":authority": host} {
			encoder.WriteField(hpack.HeaderField{Name: name, Value: value})
		}
		data := make([]byte, 16<<10)
		for stream := uint32(1); stream < 500; stream += 2 {
			framer.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: block.Bytes(), EndHeaders: true, EndStream: body == 0})
			for range body / len(data) {
				framer.WriteData(stream, false, data)
			}
		}
	}
}

// startSmallNode starts a node with a group that serves, one that hangs, and some that never finish waking.
func startSmallNode(t *testing.T, secured bool) *nodes.Node {
	o := nodes.Options{Size: 1, Dir: t.TempDir(), Providers: processProviders()}
	if secured {
		dir := filepath.Join(o.Dir, "pki")
		if _, err := pki.Init(dir, "main", time.Now()); err != nil {
			t.Fatal(err)
		}
		o.Providers = strings.Replace(o.Providers, "mode: http", `mode: http
          tls: {certificates: [{cert-file: {{.Shared}}/pki/ca.pem, key-file: {{.Shared}}/pki/ca-key.pem}]}`, 1)
	}
	limitMemory(t, &o)
	w := start(t, o)
	var manifest strings.Builder
	add := func(name, env, sizes string) {
		fmt.Fprintf(&manifest, `---
kind: Configuration
metadata: {name: %[1]s}
spec: {provider: local, command: [%[2]q], ports: [8080], env: {%[3]s}}
---
kind: Group
metadata: {name: %[1]s}
spec: {%[4]s, maxSize: 1, configuration: {name: %[1]s}, balancers: [{provider: edge, pool: web, hostnames: [%[1]s.test]}]}
`, name, webapp(), env, sizes)
	}
	add("shop", "WORK: 1ms", "minSize: 1")
	add("hung", "", "minSize: 1")
	for n := range floodedGroups {
		add(fmt.Sprint("g", n), "START_DELAY: 1h", "minSize: 0, scaleToZero: {idleTime: 10m, holdTimeout: 10m}")
	}
	file := filepath.Join(o.Dir, "groups.yaml")
	os.WriteFile(file, []byte(manifest.String()), 0o600)
	if out, code := w.asctl("apply", "-f", file, "--wait"); code != 0 {
		t.Fatal(out)
	}
	for id := range w.instances("hung", false) {
		for _, pid := range w.processes()[id] {
			syscall.Kill(pid, syscall.SIGSTOP)
		}
	}
	return w.Nodes[0]
}

// limitMemory puts the node into a cgroup of version 1 below the test's own. Elsewhere it is only told its limit.
func limitMemory(t *testing.T, o *nodes.Options) {
	cgroups, _ := os.ReadFile("/proc/self/cgroup")
	own := strings.TrimPrefix(regexp.MustCompile(`:memory:.*`).FindString(string(cgroups)), ":memory:")
	dir, err := os.MkdirTemp(filepath.Join("/sys/fs/cgroup/memory", own), "as-test-")
	if err != nil {
		t.Logf("GOMEMLIMIT stands in for a cgroup: %v", err)
		o.Env = []string{fmt.Sprint("GOMEMLIMIT=", smallNodeMemory)}
		return
	}
	t.Cleanup(func() {
		for range 50 { // killed instances take a moment to leave
			if exec.Command("find", dir, "-depth", "-type", "d", "-delete").Run() == nil {
				return
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
	if err := os.WriteFile(filepath.Join(dir, "memory.limit_in_bytes"), fmt.Append(nil, smallNodeMemory), 0); err != nil {
		t.Fatal(err)
	}
	o.Env = []string{"GOGC="}
	o.Hosts = []nodes.Host{{
		IP:      fmt.Sprintf("127.79.%d.%d", rand.IntN(256), 1+rand.IntN(250)),
		Command: []string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, dir},
	}}
}
