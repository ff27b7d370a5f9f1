package rest_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/rpctest"
	"github.com/asctl/as/internal/sys/intake"
)

// A watch would hold its body for as long as it lasts.
func TestGETWithABodyIsRefused(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	for _, path := range []string{"/v1/events:watch", "/v1/namespaces/default/groups"} {
		w := n.REST("GET", path, strings.NewReader(strings.Repeat("x", 1<<20)))
		rpctest.WantRESTError(t, w, 400, codes.InvalidArgument, autoscaling.InvalidArgument)
	}
}

// deadlineRecorder records the deadline for the response.
type deadlineRecorder struct {
	*httptest.ResponseRecorder
	deadline time.Time
}

func (d *deadlineRecorder) SetWriteDeadline(t time.Time) error {
	d.deadline = t
	return nil
}

func TestEveryAnswerHasADeadline(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	for _, path := range []string{"/openapi.json", "/metrics", "/readyz", "/livez", "/v1/namespaces/default/groups", "/v1/%2e"} {
		w := &deadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
		n.HTTP.ServeHTTP(w, httptest.NewRequest("GET", "http://localhost"+path, nil))
		if left := time.Until(w.deadline); left <= 0 || left > time.Minute {
			t.Errorf("%s: the deadline is in %v", path, left)
		}
	}
}

// A response that is not read counts against the budget of the connections.
func TestUnreadAnswersAreCharged(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	const size = 3 << 20
	env := make([]string, 96)
	for i := range env {
		env[i] = fmt.Sprintf(`"V%d":"%s"`, i, strings.Repeat("x", size/len(env)))
	}
	created := n.REST("POST", "/v1/namespaces/default/configurations?configurationId=big", strings.NewReader(`{"provider":"sim","env":{`+strings.Join(env, ",")+`}}`))
	if created.Code != 200 {
		t.Fatalf("%d %.300s", created.Code, created.Body)
	}
	var closed atomic.Int32
	budget := intake.NewBudget(2*size, func() { closed.Add(1) })
	bare, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: n.HTTP, ConnContext: intake.ConnContext}
	go func() { _ = server.Serve(smallBuffers{intake.Listen(bare, intake.Limits{}, budget, nil)}) }()
	defer server.Close()
	for range 3 {
		c, err := net.Dial("tcp", bare.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.(*net.TCPConn).SetReadBuffer(4096); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(c, "GET /v1/namespaces/default/configurations/big HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
	}
	rpctest.WaitFor(t, func() bool { return closed.Load() > 0 })
}

// smallBuffers makes the kernel keep little of what the server writes.
type smallBuffers struct{ net.Listener }

func (s smallBuffers) Accept() (net.Conn, error) {
	c, err := s.Listener.Accept()
	if conn, ok := c.(*intake.Conn); ok {
		conn.SetWriteBuffer(4096)
	}
	return c, err
}
