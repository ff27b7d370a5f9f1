package cluster_test

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestRecentRequestsComeFromAllNodesThatLive(t *testing.T) {
	tier.Soak(t, "routes")
	t.Parallel()
	w := start(t, nodes.Options{Providers: processProviders()})
	failing := webConfiguration()
	failing.Env["FAULT"] = "errors"
	w.createConfiguration(failing)
	g := webGroup(1)
	g.Balancers[0].RequestHeaders = true
	w.createGroup("web", g)
	w.awaitSettled("web", 1)
	for _, n := range w.Nodes {
		w.visitFailing(n, "/first")
	}

	out := w.awaitRequests(3, "--status", "500", "--since", "10m", "-o", "wide")
	for instance := range w.instances("web", false) {
		for _, n := range w.Nodes {
			row := `500 .* ` + instance + ` +1 +` + n.ID + ` +[0-9a-f]{32} +127\.\S+ +GET +\S+ +/first +-`
			if !regexp.MustCompile(row).MatchString(out) || strings.Contains(out, "secret") {
				t.Errorf("want a row like %s, and no query:\n%s", row, out)
			}
		}
	}

	victim := w.leader()
	survivors := w.Followers(victim)
	awaitLine := w.followRequests(victim, survivors[0], survivors[1])
	for range w.Nodes {
		awaitLine("/first")
	}
	victim.Kill()
	awaitLine("the requests of node " + victim.ID + " are missing: it does not respond")
	w.visitFailing(survivors[1], "/second")
	awaitLine("/second")
	if out := w.awaitRequests(3, "--status", "500"); !strings.Contains(out, "node "+victim.ID+" are missing") {
		t.Errorf("the killed node is not named:\n%s", out)
	}

	if err := victim.Start(); err != nil {
		t.Fatal(err)
	}
	w.visitFailing(victim, "/third")
	if skipped := awaitLine("/third"); strings.Contains(skipped, "/first") || strings.Contains(skipped, "/second") {
		t.Errorf("--follow repeats requests:\n%s", skipped)
	}
}

// visitFailing sends requests to the node's pool until one reaches an instance that responds with status 500.
func (w *world) visitFailing(n *nodes.Node, path string) {
	w.Helper()
	w.eventually("node "+n.ID+" serves", func() error {
		response, err := restClient.Get("http://" + n.Balancer + path + "?token=secret")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusInternalServerError {
			return fmt.Errorf("status %s", response.Status)
		}
		return nil
	})
}

// awaitRequests returns the output of asctl once it has that many rows with status 500.
func (w *world) awaitRequests(count int, flags ...string) (out string) {
	w.Helper()
	w.eventually("asctl shows the requests", func() error {
		var code int
		out, code = w.asctl(append([]string{"group", "requests", "web"}, flags...)...)
		if code != 0 || strings.Count(out, "Z  500 ") != count {
			return fmt.Errorf("exit code %d: %s", code, out)
		}
		return nil
	})
	w.Log(out)
	return out
}

// followRequests starts asctl at the first of the nodes. awaitLine returns the output before the next line with a text.
func (w *world) followRequests(at ...*nodes.Node) (awaitLine func(text string) (skipped string)) {
	var addresses []string
	for _, n := range at {
		addresses = append(addresses, n.GRPC)
	}
	ctx, cancel := context.WithTimeout(w.Context(), 3*patience)
	w.Cleanup(cancel)
	c := exec.CommandContext(ctx, asctl(), "group", "requests", "web", "--status", "500", "--follow")
	c.Env = append(os.Environ(), "AS_ADDR="+strings.Join(addresses, ","))
	output, err := c.StdoutPipe()
	if err != nil {
		w.Fatal(err)
	}
	c.Stderr = c.Stdout
	if err := c.Start(); err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { _ = c.Wait() }) // the test's context has killed it
	lines := bufio.NewScanner(output)
	return func(text string) (skipped string) {
		w.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return skipped
			}
			skipped += lines.Text() + "\n"
		}
		w.Fatalf("--follow has ended without %q:\n%s", text, skipped)
		return skipped
	}
}
