package cluster_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestASecondApplicationIsAddedWithoutTouchingANode(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Binary: serverFor(t), Providers: processProviders()})
	run := func(wantCode int, args ...string) string {
		t.Helper()
		out, code := w.asctl(args...)
		if (code == 0) != (wantCode == 0) {
			t.Fatalf("%v: exit code %d: %s", args, code, out)
		}
		return out
	}
	client := &http.Client{Timeout: patience}
	defer client.CloseIdleConnections()
	get := func(n *nodes.Node, host string, status int, part string) error {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Balancer, nil)
		request.Host = host
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if body, err := io.ReadAll(response.Body); err != nil || response.StatusCode != status || !strings.Contains(string(body), part) {
			return errors.Join(err, fmt.Errorf("%s: %s %q; want %d %q", host, response.Status, body, status, part))
		}
		return nil
	}
	await := func(host string, status int, part string) {
		for _, n := range w.Nodes {
			w.eventually("each node routes "+host, func() error { return get(n, host, status, part) })
		}
	}
	instanceOf := func(group string) (id string) {
		for id = range w.instances(group, false) {
		}
		return id
	}

	w.createConfiguration(webConfiguration())
	w.createGroup("shop", webGroup(1))
	w.awaitSettled("shop", 1)
	shop := instanceOf("shop")
	await("shop.example.com", http.StatusOK, shop)
	follower := w.Followers(w.leader())[0]
	var stop atomic.Bool
	var load sync.WaitGroup
	defer load.Wait()
	defer stop.Store(true)
	load.Go(func() {
		for !stop.Load() {
			if err := get(follower, "shop.example.com", http.StatusOK, shop); err != nil {
				t.Error(err)
				return
			}
		}
	})
	run(0, "group", "update", "shop", "--balancer", "edge/web:8080,hostname=shop.example.com,hostname=*.shop.example.com")
	await("blog.example.com", http.StatusNotFound, "")

	file := filepath.Join(t.TempDir(), "blog.yaml")
	if err := os.WriteFile(file, []byte(`kind: Group
metadata: {name: blog}
spec:
  minSize: 1
  maxSize: 2
  configuration: {name: web}
  balancers: [{provider: edge, pool: web, hostnames: [Blog.example.com.], healthPath: /metrics}]
`), 0o600); err != nil {
		t.Fatal(err)
	}
	run(0, "apply", "-f", file, "--wait")
	await("blog.example.com", http.StatusOK, instanceOf("blog"))
	await("eu.shop.example.com", http.StatusOK, shop)
	if out := run(0, "apply", "-f", file); !strings.Contains(out, "unchanged") {
		t.Errorf("applied again: %s", out)
	}

	run(0, "namespace", "create", "other")
	if out := run(1, "group", "create", "thief", "--namespace", "other", "--min", "0", "--max", "1",
		"--balancer", "edge/web:80,hostname=*.example.com"); !strings.Contains(out, "another namespace") {
		t.Errorf("a name of another namespace: %s", out)
	}

	// Only shop has load, on a node that reports it to the leader.
	values := regexp.MustCompile(`"value":\s*([0-9.e+-]+)`)
	w.eventually("each group counts its own requests", func() error {
		rates := map[string]float64{}
		for _, group := range []string{"shop", "blog"} {
			out, _ := w.asctl("metric", "query", group, "requests", "--source", "balancer", "-o", "json")
			all := values.FindAllStringSubmatch(out, -1)
			if len(all) == 0 {
				return fmt.Errorf("%s: %s", group, out)
			}
			rates[group], _ = strconv.ParseFloat(all[len(all)-1][1], 64)
		}
		if rates["shop"] <= 10*rates["blog"] {
			return fmt.Errorf("requests per second: %v", rates)
		}
		return nil
	})
}
