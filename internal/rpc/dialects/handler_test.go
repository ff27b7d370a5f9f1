package dialects_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/rpctest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// send serves a request with a dialect that runs do, and returns the reason of its error.
func send(n *rpctest.Node, r *http.Request, do func(context.Context, *dialects.Call) error) autoscaling.Reason {
	d := &dialects.Dialect{
		Name: "aws", Claims: func(*http.Request) bool { return true },
		Serve: func(ctx context.Context, c *dialects.Call) (dialects.Response, error) {
			if err := c.Authenticate(ctx, dialects.Signature{Operation: "Op", Invocation: r.Header.Get("Invocation")}); err != nil {
				return dialects.Response{}, err
			}
			return dialects.Response{Status: http.StatusOK}, do(ctx, c)
		},
		Fail: func(_ *dialects.Call, e *dialects.Error) dialects.Response {
			return dialects.Response{Status: e.Status(), Body: []byte(e.Reason)}
		},
	}
	w := httptest.NewRecorder()
	dialects.NewHandler(n.Server, dialects.Config{Enabled: []string{"aws"}}, d).ServeHTTP(w, r)
	return autoscaling.Reason(w.Body.String())
}

func post(body []byte, header ...string) *http.Request {
	r := httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(body))
	if len(header) > 0 {
		r.Header.Set(header[0], header[1])
	}
	return r
}

func TestBrowsersAndLargeBodiesAreRefused(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	zipped := func(size int) []byte {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		w.Write(make([]byte, size))
		w.Close()
		return b.Bytes()
	}
	for r, want := range map[*http.Request]autoscaling.Reason{
		post(nil, "Origin", "http://localhost"):             autoscaling.PermissionDenied,
		post(nil, "Sec-Fetch-Site", "none"):                 autoscaling.PermissionDenied,
		post(make([]byte, 1<<20)):                           "",
		post(make([]byte, 1<<20+1)):                         autoscaling.InvalidArgument,
		post(zipped(1<<20), "Content-Encoding", "gzip"):     "",
		post(zipped(1<<20+1), "Content-Encoding", "gzip"):   autoscaling.InvalidArgument,
		post([]byte("plain"), "Content-Encoding", "gzip"):   autoscaling.InvalidArgument,
		post([]byte("plain"), "Content-Encoding", "brotli"): autoscaling.InvalidArgument,
	} {
		if got := send(n, r, func(_ context.Context, c *dialects.Call) error { _, err := c.Body(); return err }); got != want {
			t.Errorf("%v, %d bytes: %q, want %q", r.Header, r.ContentLength, got, want)
		}
	}
}

func TestAnotherAttemptRepeatsNoWrite(t *testing.T) {
	follower := rpctest.Start(t, 2).Nodes[1]
	api := rpctest.SetUp(t, follower)
	grow := func(ctx context.Context, c *dialects.Call) error {
		_, err := dialects.Update(ctx, c, c.Group("web"), func(g *pb.Group) error { g.MaxSize = new(g.GetMaxSize() + 1); return nil })
		return err
	}
	for _, step := range []struct {
		invocation string
		max        int32
	}{{"a", 6}, {"a", 6}, {"b", 7}, {"a", 7}, {"", 8}, {"", 9}} {
		reason := send(follower, post(nil, "Invocation", step.invocation), grow)
		if g, _ := api.GetGroup(t.Context(), &pb.GetGroupRequest{Name: rpctest.Web}); reason != "" || g.GetMaxSize() != step.max {
			t.Fatalf("%+v: %q, max_size %d", step, reason, g.GetMaxSize())
		}
	}
}

func TestAnotherAttemptMakesTheWritesThatAreMissing(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	api := rpctest.SetUp(t, n)
	changes := []func(*pb.Group) error{
		func(g *pb.Group) error { g.MaxSize, g.DesiredCapacity = new(int32(7)), new(int32(3)); return nil },
		func(g *pb.Group) error { g.Labels = map[string]string{"second": "done"}; return nil },
	}
	attempt := func(steps int) *pb.Group {
		reason := send(n, post(nil, "Invocation", "a"), func(ctx context.Context, c *dialects.Call) error {
			for _, change := range changes[:steps] {
				if _, err := dialects.Update(ctx, c, c.Group("web"), change); err != nil {
					return err
				}
			}
			return nil
		})
		if reason != "" {
			t.Fatal(reason)
		}
		return rpctest.OK[*pb.Group](t)(api.GetGroup(t.Context(), &pb.GetGroupRequest{Name: rpctest.Web}))
	}
	attempt(1)
	if g := attempt(2); g.GetLabels()["second"] != "done" {
		t.Errorf("the second write was skipped: %v", g.GetLabels())
	}
	if _, err := api.SetDesiredCapacity(t.Context(), &pb.SetDesiredCapacityRequest{Name: rpctest.Web, DesiredCapacity: new(int32(4))}); err != nil {
		t.Fatal(err)
	}
	if g := attempt(2); g.GetDesiredCapacity() != 4 {
		t.Errorf("the first write was repeated: desired_capacity %d", g.GetDesiredCapacity())
	}
}

func TestAPageOfRareRowsTakesFewCalls(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	reason := send(n, post(nil), func(ctx context.Context, c *dialects.Call) error {
		for i := range 40 {
			if _, err := dialects.Create(ctx, c, c.Namespace(), fmt.Sprint("g", 10+i), &pb.Group{MaxSize: new(int32(i))}); err != nil {
				return err
			}
		}
		counting := &callCounter{Context: ctx}
		q := dialects.Query[*pb.Group]{Parent: c.Namespace(), Size: 1, Keep: func(g *pb.Group) bool { return g.GetMaxSize() >= 35 }}
		if _, err := dialects.List(counting, c, dialects.Query[*pb.Group]{Parent: c.Namespace(), Size: 1}); err != nil {
			return err
		}
		perCall := counting.n.Swap(0)
		for _, want := range []string{"g45", "g46"} {
			page, err := dialects.List(counting, c, q)
			if err != nil || len(page.Rows) != 1 || c.NameOf(page.Rows[0]) != want {
				t.Fatalf("got %v, %v, want %s", page.Rows, err, want)
			}
			q.Token = page.Next
		}
		if calls := counting.n.Load() / perCall; calls > 15 {
			t.Errorf("%d calls", calls)
		}
		return nil
	})
	if reason != "" {
		t.Error(reason)
	}
}

// callCounter counts how often its values are looked up, which is the same for each native call.
type callCounter struct {
	context.Context
	n atomic.Int64
}

func (c *callCounter) Value(key any) any {
	c.n.Add(1)
	return c.Context.Value(key)
}

func TestAnUpdateStartsAgainAfterAnotherWrite(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	api := rpctest.SetUp(t, n)
	writes := 0
	for conflicts, want := range map[int]autoscaling.Reason{4: "", 5: autoscaling.EtagMismatch} {
		got := send(n, post(nil, "Invocation", fmt.Sprint(conflicts)), func(ctx context.Context, c *dialects.Call) error {
			_, err := dialects.Update(ctx, c, c.Group("web"), func(g *pb.Group) error {
				if conflicts--; conflicts >= 0 {
					writes++
					other := &pb.Group{Name: rpctest.Web, Labels: map[string]string{"n": fmt.Sprint(writes)}}
					rpctest.OK[*pb.Group](t)(api.UpdateGroup(t.Context(), &pb.UpdateGroupRequest{Group: other}))
				}
				g.MaxSize = new(g.GetMaxSize() + 1)
				return nil
			})
			return err
		})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if g, _ := api.GetGroup(t.Context(), &pb.GetGroupRequest{Name: rpctest.Web}); g.GetMaxSize() != 6 || g.GetLabels()["n"] != "9" {
		t.Errorf("got %v", g)
	}
}

func TestPagesAreFullAlsoWhereRowsAreLeftOut(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	reason := send(n, post(nil), func(ctx context.Context, c *dialects.Call) error {
		for i := range 10 {
			if _, err := dialects.Create(ctx, c, c.Namespace(), fmt.Sprint("g", i), &pb.Group{MaxSize: new(int32(i))}); err != nil {
				return err
			}
		}
		var seen []string
		q := dialects.Query[*pb.Group]{Parent: c.Namespace(), Size: 2, Keep: func(g *pb.Group) bool { return g.GetMaxSize()%3 == 0 }}
		read := func() dialects.Page[*pb.Group] {
			page, err := dialects.List(ctx, c, q)
			if err != nil {
				t.Fatal(err)
			}
			seen = append(seen, strings.Join(dialects.Map(page.Rows, func(g *pb.Group) string { return c.NameOf(g) }), " "))
			return page
		}
		q.Token = read().Next
		last := read()
		q.Token, q.Skip, q.Count = "", 1, true
		if total := read().Total; strings.Join(seen, ", ") != "g0 g3, g6 g9, g3 g6" || last.Next != "" || total != 4 {
			t.Errorf("pages %q, next %q, total %d", seen, last.Next, total)
		}
		_, err := dialects.List(ctx, c, dialects.Query[*pb.Group]{Parent: c.Namespace(), Token: "nonsense"})
		return err
	})
	if reason != dialects.WrongPageToken {
		t.Errorf("got %q", reason)
	}
}
