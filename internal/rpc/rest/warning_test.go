package rest_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/asctl/as/internal/rpc/rpctest"
)

func TestWarningsComeAsHeadersFromEveryNode(t *testing.T) {
	c := rpctest.Start(t, 3)
	rpctest.SetUp(t, c.Nodes[0])
	for _, n := range c.Nodes {
		w := browse(n, "PATCH", "/v1/"+rpctest.Web+"?validateOnly=true", rpctest.OwnHost, `{"zones":[{"zone":"süd,nord","network":"n"}]}`)
		got := w.Header().Values("As-Warning")
		if w.Code != http.StatusOK || len(got) != 2 || !strings.Contains(got[0], "network") || !strings.Contains(got[1], `"s\u00fcd,nord"`) {
			t.Errorf("%d %q %s", w.Code, got, w.Body)
		}
		w = browse(n, "PATCH", "/v1/"+rpctest.Web+"?validateOnly=true", rpctest.OwnHost, `{"maxSize":6}`)
		if got := w.Header().Values("As-Warning"); w.Code != http.StatusOK || got != nil {
			t.Errorf("%d %q %s", w.Code, got, w.Body)
		}
	}
}

func TestRequestsWithoutEffectAreWarnedOf(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	rpctest.SetUp(t, n)
	for _, c := range []struct{ method, path, body, want string }{
		{"PATCH", "", `{"paused":true}`, "paused has no effect"},
		{"GET", "/metrics:query?source=provider&metric=cpu", "", `"cpu" is not measured`},
		{"GET", "/metrics:query?source=none&metric=cpu", "", `"none" does not exist`},
	} {
		w := browse(n, c.method, "/v1/"+rpctest.Web+c.path, rpctest.OwnHost, c.body)
		if got := w.Header().Get("As-Warning"); w.Code != http.StatusOK || !strings.Contains(got, c.want) {
			t.Errorf("%s %s: %d %q %s", c.method, c.path, w.Code, got, w.Body)
		}
	}
}

func TestNetworkIsNotWarnedOfWhileTheProviderIsUnknown(t *testing.T) {
	n := rpctest.Start(t, 1).Nodes[0]
	w := browse(n, "POST", "/v1/namespaces/default/groups?groupId=new&validateOnly=true", rpctest.OwnHost,
		`{"maxSize":1,"zones":[{"zone":"pve1","network":"vmbr1"}]}`)
	if got := strings.Join(w.Header().Values("As-Warning"), "\n"); w.Code != http.StatusOK || strings.Contains(got, "network") {
		t.Errorf("%d %q %s", w.Code, got, w.Body)
	}
}
