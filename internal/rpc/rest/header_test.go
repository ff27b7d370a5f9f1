package rest_test

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/rpc/rpctest"
)

func TestTooManyHeaderFieldsAreRefused(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	for fields, want := range map[int]int{256: http.StatusOK, 257: http.StatusRequestHeaderFieldsTooLarge} {
		w, r := httptest.NewRecorder(), httptest.NewRequest("GET", "http://localhost/livez", nil)
		for i := range fields {
			r.Header.Add(strconv.Itoa(i/2), "")
		}
		if n.HTTP.ServeHTTP(w, r); w.Code != want {
			t.Errorf("%d fields: status %d, want %d", fields, w.Code, want)
		}
	}
}

type readDeadlineRecorder deadlineRecorder

func (d *readDeadlineRecorder) SetReadDeadline(t time.Time) error {
	d.deadline = t
	return nil
}

func TestABodyThatNoHandlerReadsHasADeadline(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	for _, url := range []string{"localhost/livez", "localhost/v1/cluster", "other.test/v1/cluster"} {
		w := &readDeadlineRecorder{ResponseRecorder: httptest.NewRecorder()}
		if n.HTTP.ServeHTTP(w, httptest.NewRequest("GET", "http://"+url, strings.NewReader("x"))); w.deadline.IsZero() {
			t.Errorf("%s has none", url)
		}
	}
}
