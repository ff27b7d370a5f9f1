package rpc_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
)

func TestBusyChecksOverREST(t *testing.T) {
	c := rpctest.Start(t, 1)
	const checked = `{"maxSize": 1, "busyCheck": {"metric": "busy"}}`
	for _, test := range []struct {
		path, body, want string
	}{
		{"?groupId=plain", `{"maxSize": 1}`, "groups/plain"},
		{"?groupId=worker", `{"maxSize": 1, "busyCheck": {"metric": "busy", "http": "/busy"}}`, "exactly one of"},
		{"?groupId=worker", `{"maxSize": 1, "busyCheck": {"metric": "busy", "maxBusyTime": "999999s"}}`, "must be between"},
		{"?groupId=worker", checked, `"3600s"`},
		{"/plain/instances:checkBusy", "{}", "has no busy_check"},
		{"/worker/instances:checkBusy", "{}", `"instances"`},
	} {
		response := httptest.NewRecorder()
		request := httptest.NewRequest(http.MethodPost, "http://localhost/v1/namespaces/default/groups"+test.path, strings.NewReader(test.body))
		c.Nodes[0].HTTP.ServeHTTP(response, request)
		if !strings.Contains(response.Body.String(), test.want) {
			t.Errorf("%s %s: got %s, want %s", test.path, test.body, response.Body, test.want)
		}
	}
}
