package cluster_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

// TestNodesLeaveJoinAndContinueFromTheDataOfOne removes the leader of three nodes, loses one of the two others, and
// continues the cluster from the data of the last one.
func TestNodesLeaveJoinAndContinueFromTheDataOfOne(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	o := nodes.Options{Dir: t.TempDir(), Size: 3, Providers: simProviders(0) + "auth-enabled: true\n"}
	if err := o.UseCertificates(); err != nil {
		t.Fatal(err)
	}
	w := start(t, o)
	w.useAdminCertificate()
	w.broken = w.Nodes
	w.expectDone("configuration", "create", "web", "--provider", "sim")
	w.expectDone("group", "create", "web", "--min", "1", "--max", "5", "--configuration", "web", "--wait")
	gone := w.leader()
	left := w.Followers(gone)
	w.expectDone("cluster", "remove-node", gone.ID)
	w.eventually("the removed node ends", func() error {
		if gone.Running() {
			return errors.New("it runs")
		}
		return nil
	})
	if code := gone.ExitCode(); code != 78 {
		t.Errorf("the removed node ended with code %d", code)
	}

	w.leader()
	kept, lost := left[0], left[1]
	lost.Kill()
	kept.Kill()
	recovery := []string{"recover", "--data-dir", kept.Data, "--peers", kept.ID + "=" + kept.Raft}
	if out, code := w.command(asserver(), recovery...); code != 1 || !strings.Contains(out, "nothing was changed") {
		t.Fatalf("without an answer: exit code %d: %s", code, out)
	}
	if out, code := w.command(asserver(), append(recovery, "--yes")...); code != 0 {
		t.Fatalf("exit code %d: %s", code, out)
	}
	w.begin(kept)
	w.statusHas(kept, "RESTORED")
	if out, code := w.asctl("group", "set-desired", "web", "3", "--addr", kept.GRPC); code == 0 || !strings.Contains(out, "confirm-restore") {
		t.Errorf("a change of what is held: exit code %d: %s", code, out)
	}

	w.begin(lost)
	for n, finding := range map[*nodes.Node]string{lost: "CLUSTER_REPLACED", kept: "REPLACED_NODES_RUNNING"} {
		w.statusHas(n, finding)
		if out, _ := w.asctl("doctor", "-o", "json", "--addr", n.GRPC); !strings.Contains(out, finding) {
			t.Errorf("doctor on %s does not report %s: %s", n.ID, finding, out)
		}
	}
	w.expectDone("cluster", "add-node", lost.ID, lost.Raft, "--addr", kept.GRPC)
	w.statusHas(kept, "left behind by a recovery")
	lost.Stop()
	if err := errors.Join(os.RemoveAll(lost.Data), lost.Configure("join: "+kept.GRPC)); err != nil {
		t.Fatal(err)
	}
	w.expectDone("cluster", "remove-node", lost.ID, "--addr", kept.GRPC)
	w.begin(lost)
	w.eventually("the removed node's certificate is refused until it is added", func() error {
		log, err := os.ReadFile(lost.LogFile())
		if err == nil && !strings.Contains(string(log), "is refused: it was removed from the cluster") {
			return errors.New("its log does not say so")
		}
		return err
	})
	w.expectDone("cluster", "add-node", lost.ID, lost.Raft, "--addr", kept.GRPC)
	w.eventually("the node votes", func() error {
		out, _ := w.asctl("cluster", "status", "-o", "json", "--addr", kept.GRPC)
		if strings.Count(out, `"voter": true`) != 2 {
			return errors.New(out)
		}
		return nil
	})
}

// useAdminCertificate lets asctl use the certificate that nodes.Options.UseCertificates has made.
func (w *world) useAdminCertificate() {
	pki := filepath.Join(w.Dir, "pki")
	w.env = []string{
		"AS_CACERT=" + filepath.Join(pki, "ca.pem"),
		"AS_CLIENT_CERT=" + filepath.Join(pki, "admin.pem"), "AS_CLIENT_KEY=" + filepath.Join(pki, "admin-key.pem"),
	}
}

func (w *world) begin(n *nodes.Node) {
	w.Helper()
	if err := n.Start(); err != nil {
		w.Fatal(err)
	}
}

// statusHas waits until the cluster's status has the text.
func (w *world) statusHas(n *nodes.Node, text string) {
	w.Helper()
	w.eventually(fmt.Sprintf("the status of %s has %q", n.ID, text), func() error {
		if out, _ := w.asctl("cluster", "status", "--addr", n.GRPC); !strings.Contains(out, text) {
			return errors.New(out)
		}
		return nil
	})
}
