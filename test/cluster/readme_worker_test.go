package cluster_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

// The README sends its reader to the three commands at the top of the example.
func TestTheExampleOfWorkersEmptiesItsQueue(t *testing.T) {
	tier.Soak(t, "crashes")
	t.Parallel()
	r := newReader(t)
	queue := t.TempDir()
	client := "AS_ADDR=" + r.GRPCAddresses()[0] + " " + asctl() // the node does not have the port of --dev
	r.adapt = strings.NewReplacer(
		"example worker", fmt.Sprintf("example worker | sed 's|/tmp/as-jobs|%s|; s|asctl instance|%s instance|'", queue, client),
		"/tmp/as-jobs", queue,
		"while sleep 2", fmt.Sprintf("while sleep 2 && ls %s | grep -q job", queue), // in place of Ctrl-C
	)
	commands := regexp.MustCompile(`(?m)^#   (.+)`).FindAllStringSubmatch(page(t, "examples/worker.yaml"), -1)
	if len(commands) != 3 {
		t.Fatalf("the example has %d commands", len(commands))
	}
	for _, command := range commands {
		if _, code := r.shell(command[1]); code != 0 {
			t.Fatalf("exit code %d", code)
		}
	}
	if left, _ := r.shell("ls /tmp/as-jobs"); left != "" {
		t.Errorf("no worker has taken %s", left)
	}
}
