package server

import (
	"encoding/json"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/balancer/builtin"
)

// serveEmptyEngine serves a Docker Engine that has nothing. The channel gets the labels of the first volume created.
func serveEmptyEngine(t *testing.T) (endpoint string, created <-chan map[string]string) {
	t.Helper()
	socket := filepath.Join(t.TempDir(), "s")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		t.Fatal(err)
	}
	labels := make(chan map[string]string, 1)
	engine := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Api-Version", "1.44")
		w.Header().Set("Content-Type", "application/json")
		if strings.HasSuffix(r.URL.Path, "/volumes/create") {
			var volume struct{ Labels map[string]string }
			_ = json.NewDecoder(r.Body).Decode(&volume)
			select {
			case labels <- volume.Labels:
			default:
			}
		}
		_, _ = w.Write([]byte("null"))
	})}
	go func() { _ = engine.Serve(listener) }()
	t.Cleanup(func() { _ = engine.Close() })
	return "unix://" + socket, labels
}

// A node that is killed does nothing at its end.
func TestNodeMarksItsOwnEngineAtItsStart(t *testing.T) {
	t.Run("in memory", func(t *testing.T) { testMarksItsOwnEngine(t, "") })
	t.Run("with a data directory, which the next start may forget", func(t *testing.T) { testMarksItsOwnEngine(t, t.TempDir()) })
}

func testMarksItsOwnEngine(t *testing.T, dataDir string) {
	endpoint, created := serveEmptyEngine(t)
	c := dev(t)
	c.DataDir = dataDir
	c.Providers = Providers{}
	if err := c.PrepareDev(); err != nil {
		t.Fatal(err)
	}
	if err := c.AddOwnEngine(endpoint); err != nil {
		t.Fatal(err)
	}
	changePool(c, func(p *builtin.PoolConfig) { p.Listen = "127.0.0.1:0" })
	node, _ := runNode(t, c)
	select {
	case labels := <-created:
		if labels["as.mount.ended"] != string(node.cluster.View().Cluster().ID) {
			t.Errorf("the first volume has the labels %v, which do not name the cluster as ended", labels)
		}
	case <-time.After(30 * time.Second):
		t.Error("the running node has not marked its engine")
	}
}
