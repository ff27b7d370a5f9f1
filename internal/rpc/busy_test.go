package rpc_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
)

func TestBusyChecksOverREST(t *testing.T) {
	c := rpctest.Start(t, 1)
	const checked = `{"maxSize": 1, "busyCheck": {"metric": "busy"}}`
	for _, test := range []struct {
		level            int32
		path, body, want string
	}{
		{5, "?groupId=worker", checked, "busy_check needs state level 6"},
		{5, "?groupId=plain", `{"maxSize": 1}`, "groups/plain"},
		{6, "?groupId=worker", `{"maxSize": 1, "busyCheck": {"metric": "busy", "http": "/busy"}}`, "exactly one of"},
		{6, "?groupId=worker", `{"maxSize": 1, "busyCheck": {"metric": "busy", "maxBusyTime": "999999s"}}`, "must be between"},
		{6, "?groupId=worker", checked, `"3600s"`},
		{6, "/plain/instances:checkBusy", "{}", "has no busy_check"},
		{6, "/worker/instances:checkBusy", "{}", `"instances"`},
	} {
		c.Do(func(tx *fsm.Tx) error {
			if !tx.HasLevel(test.level) {
				tx.RaiseStateLevel(test.level, "test")
			}
			return nil
		})
		response := httptest.NewRecorder()
		request := httptest.NewRequest(http.MethodPost, "http://localhost/v1/namespaces/default/groups"+test.path, strings.NewReader(test.body))
		c.Nodes[0].HTTP.ServeHTTP(response, request)
		if !strings.Contains(response.Body.String(), test.want) {
			t.Errorf("%s %s: got %s, want %s", test.path, test.body, response.Body, test.want)
		}
	}
}
