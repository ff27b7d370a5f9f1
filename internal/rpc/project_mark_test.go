package rpc_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
)

func TestAMarkHoldsAtEachNode(t *testing.T) {
	c := rpctest.Start(t, 3, func(*rpctest.Config) {})
	post := func(path, mark, body, want string) {
		t.Helper()
		for _, node := range c.Nodes {
			request := httptest.NewRequest(http.MethodPost, "http://localhost/v1/namespaces/default"+path, strings.NewReader(body))
			request.Header.Set("As-Mark", mark)
			response := httptest.NewRecorder()
			node.HTTP.ServeHTTP(response, request)
			if !strings.Contains(response.Body.String(), want) {
				t.Errorf("%s with mark %q and %s: %s, want %s", path, mark, body, response.Body, want)
			}
		}
	}
	const create = "/groups?groupId=web&validateOnly=true"
	post(":markProject", "", `{"project": "shop", "digest": "aa", "startTime": "2999-01-01T00:00:00Z"}`, `"aa"`)
	post(":markProject", "", `{"project": "blog", "digest": "cc"}`, `"cc"`)
	post(create, "aa", `{"maxSize": 1}`, "groups/web")
	post(":markProject", "", `{"project": "shop", "digest": "bb"}`, `"bb"`)
	post(create, "aa", `{"maxSize": 1}`, "SUPERSEDED")
	post(create, "cc", `{"maxSize": 1}`, "groups/web")
	post(":markProject", "", `{"project": "shop", "digest": "aa", "startTime": "2001-01-01T00:00:00Z"}`, "SUPERSEDED")
	post(":markProject", "", `{"project": "shop", "digest": "bb", "startTime": "2001-01-01T00:00:00Z"}`, `"bb"`)
	post(":markProject", "", `{"project": "shop", "digest": "a b"}`, "INVALID_ARGUMENT")
}
