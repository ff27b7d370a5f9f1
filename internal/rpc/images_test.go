package rpc_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
)

func putImage(tx *fsm.Tx, namespace string, n int) {
	config := autoscaling.Layer{Digest: fmt.Sprintf("sha256:%012x%052x", n, 0), Size: int64(1 + n%3)}
	tx.PutPushedImage(&autoscaling.PushedImage{Namespace: namespace, Repository: "web", Config: config, CreateTime: tx.Now()})
}

func TestImagesOverREST(t *testing.T) {
	c := rpctest.Start(t, 1)
	c.Do(func(tx *fsm.Tx) error {
		putImage(tx, "default", 1)
		return nil
	})
	const image = "/v1/namespaces/default/images/web-000000000001"
	for _, test := range []struct{ method, path, want string }{
		{http.MethodGet, "/v1/namespaces/default/images", `"reference":"as.internal/default/web:000000000001"`},
		{http.MethodGet, image, `"sizeBytes":"2"`},
		{http.MethodDelete, image, `{}`},
		{http.MethodGet, image, "NOT_FOUND"},
	} {
		response := httptest.NewRecorder()
		c.Nodes[0].HTTP.ServeHTTP(response, httptest.NewRequest(test.method, "http://localhost"+test.path, nil))
		if got := strings.ReplaceAll(response.Body.String(), `": `, `":`); !strings.Contains(got, test.want) {
			t.Errorf("%s %s: got %s, want %s", test.method, test.path, got, test.want)
		}
	}
}
