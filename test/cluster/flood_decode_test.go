package cluster_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// decodingMemoryMiB is the memory of a small node. The test compares the kernel's high-water mark with it.
const decodingMemoryMiB = 768

type expandingFlood struct {
	name    string
	callers int
	request string
	status  int // of at least one response; 0: the request is never complete
}

func TestFloodsOfRequestsThatGrowWhenDecodedAreBounded(t *testing.T) {
	tier.Soak(t, "floods")
	for _, f := range expandingFloods() {
		t.Run(f.name, func(t *testing.T) {
			o := nodes.Options{Size: 1, Providers: processProviders() + "dialects: {enabled: [aws, ess]}\n"}
			if f.callers*len(f.request) > 32<<20 { // as in a small container: a growing heap may quadruple without it
				o.Env = []string{"GOMEMLIMIT=600MiB"}
			}
			w := start(t, o)
			w.createConfiguration(webConfiguration())
			w.createGroup("web", webGroup(1))
			w.awaitSettled("web", 1)
			f.run(t, w.Nodes[0])
		})
	}
}

func TestFloodsOfEmptyGRPCMessagesAreBounded(t *testing.T) {
	tier.Soak(t, "floods")
	w := start(t, nodes.Options{Size: 1, Providers: simProviders(0)})
	g := &pb.Group{MaxSize: new(int32(1))}
	g.ProtoReflect().SetUnknown(bytes.Repeat([]byte{0x9a, 0x03, 0}, 19_000)) // conditions, which have no max_items
	var callers sync.WaitGroup
	for i := range 500 {
		callers.Go(func() {
			request := &pb.CreateGroupRequest{Parent: namespace, GroupId: fmt.Sprint("g", i), Group: g}
			_, err := w.at(w.Nodes[0]).groups.CreateGroup(t.Context(), request)
			switch status.Code(err) {
			case codes.OK, codes.ResourceExhausted, codes.Canceled: // a busy node ends calls whose message is late
			default:
				t.Error(err)
			}
		})
	}
	callers.Wait()
	peak := highWaterMiB(t, w.Nodes[0].Pid())
	if t.Logf("at most %d MiB", peak); peak > decodingMemoryMiB {
		t.Errorf("want at most %d MiB", decodingMemoryMiB)
	}
}

func expandingFloods() []expandingFlood {
	const (
		cborPath = "/service/GraniteServiceVersion20100801/operation/PutMetricData"
		form     = "Content-Type: application/x-www-form-urlencoded\r\n"
		json     = "X-Amz-Target: GraniteServiceVersion20100801.PutMetricData\r\n"
	)
	cbor := func(list string) string { return cloudWatchRequest(cborPath, "", "\xa1\x6aMetricData"+list) }
	numbered := func(n int64, format string) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format, strconv.FormatInt(i, 36))
		}
		return b.String()
	}
	emptyMaps := "\x98\x3c" + strings.Repeat("\x99\x40\x00"+strings.Repeat("\xa0", 16384), 60)
	nestedMaps := "\x99\x05\x00" + strings.Repeat(strings.Repeat("\xa1\x60", 14)+"\x00", 1280)
	deepForm := "Action=PutMetricData" + numbered(9000, "&%s"+strings.Repeat(".a", 15)+"=")
	longName := `{"Namespace":"` + strings.Repeat("n", 5000) + `","MetricData":[{"MetricName":"m",` +
		`"Dimensions":[{"Name":"AutoScalingGroupName","Value":"web"}],"Values":[0` + strings.Repeat(",0", 19_000) + `]}]}`
	hooks := `{"hooks":[{}` + strings.Repeat(",{}", 9900) + `]}`
	fields := "GET /v1/events:watch HTTP/1.1\r\nHost: localhost\r\n" + numbered(6000, "%s:\n")
	return []expandingFlood{
		{"empty CBOR maps", 200, cbor(emptyMaps), 400},
		{"CBOR within the limit", 200, cbor(nestedMaps), 400},
		{"JSON numbers", 200, cloudWatchRequest("/", json, `{"A":[0`+strings.Repeat(",0", 500_000)+`]}`), 400},
		{"deep forms", 200, cloudWatchRequest("/", form, deepForm), 400},
		{"many values of a long name", 200, cloudWatchRequest("/", json, longName), 400},
		{"unsigned forms", 200, wirePost("/", form, "A="+strings.Repeat("!", 300_000)), 400},
		{"empty REST messages", 1000, wirePost("/v1/namespaces/default/groups?groupId=g", "", hooks), 400},
		{"header fields", 2000, fields + "\r\n", 431},
		{"header fields without an end", 2000, fields, 431},
	}
}

func wirePost(path, headers, body string) string {
	return fmt.Sprintf("POST %s HTTP/1.1\r\nHost: localhost\r\n%sContent-Length: %d\r\n\r\n%s",
		path, headers, len(body), body)
}

// cloudWatchRequest returns a compressed request for a node without access control.
func cloudWatchRequest(path, headers, body string) string {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = io.WriteString(w, body) // into memory
	_ = w.Close()
	return wirePost(path, headers+"Content-Encoding: gzip\r\nX-Amz-Date: 20300102T150405Z\r\n"+
		"Authorization: AWS4-HMAC-SHA256 Credential=K/20300102/r/monitoring/aws4_request, "+
		"SignedHeaders=host;x-amz-date;x-amz-target, Signature=0\r\n", packed.String())
}

// run sends all requests concurrently, and uses the API and the pool until they have ended.
func (f expandingFlood) run(t *testing.T, n *nodes.Node) {
	statuses := make(chan int, f.callers)
	var callers sync.WaitGroup
	defer callers.Wait()
	for range f.callers {
		callers.Go(func() { statuses <- f.send(n.HTTP) })
	}
	honest := &http.Client{Timeout: patience}
	peak, calls := 0, 0
	for ended := false; !ended; calls++ {
		ended = len(statuses) == f.callers
		for _, url := range []string{n.HTTP + "/v1/namespaces/default/groups/web", n.Balancer} {
			if err := succeeded(honest.Get("http://" + url)); err != nil {
				t.Errorf("%s: %v", url, err)
			}
		}
		if peak = highWaterMiB(t, n.Pid()); peak > decodingMemoryMiB {
			n.Kill()
			t.Fatalf("the node took %d MiB, want at most %d", peak, decodingMemoryMiB)
		}
		time.Sleep(10 * time.Millisecond)
	}
	counts := map[int]int{}
	for range f.callers {
		counts[<-statuses]++
	}
	if counts[f.status] == 0 {
		t.Errorf("no response has the status %d", f.status)
	}
	t.Logf("%d bytes each: at most %d MiB, statuses %v, %d honest calls", len(f.request), peak, counts, 2*calls)
}

// send returns the status of the response, or 0 if there is none.
func (f expandingFlood) send(address string) int {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return 0
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(30 * time.Second))
	_, _ = io.WriteString(conn, f.request) // a refusal may come before the end
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

// highWaterMiB returns the most resident memory that a process has had.
func highWaterMiB(t *testing.T, pid int) int {
	t.Helper()
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, value, _ := strings.Cut(string(text), "VmHWM:")
	var kib int
	if _, err := fmt.Sscan(value, &kib); err != nil {
		t.Fatalf("the node is gone: %v", err)
	}
	return kib >> 10
}
