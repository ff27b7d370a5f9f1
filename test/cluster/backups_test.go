package cluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/asctl/as/internal/cluster/backup/archive"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestEveryNodeWritesBackupsUnlessItIsAlone(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	w := start(t, nodes.Options{Providers: simProviders(0) + "backup: {directory: {{.Dir}}}\n"})
	backupsOf := func(n *nodes.Node) []string {
		names, _ := filepath.Glob(filepath.Join(n.Dir, "*.snapshot")) // the pattern is valid
		return names
	}
	awaitBackup := func(n *nodes.Node) string {
		w.eventually(n.ID+" has a backup", func() error {
			if names := backupsOf(n); len(names) != 1 {
				return fmt.Errorf("it has %q", names)
			}
			return nil
		})
		name := backupsOf(n)[0]
		f, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if header, err := archive.Check(f); err != nil || header.ClusterID == "" {
			t.Errorf("the header of %s is %+v, %v", name, header, err)
		}
		return name
	}
	for _, n := range w.Nodes {
		awaitBackup(n)
	}

	alone := w.Nodes[0]
	for _, n := range w.Nodes {
		n.Kill()
	}
	if err := os.Remove(awaitBackup(alone)); err != nil {
		t.Fatal(err)
	}
	if err := alone.Start(); err != nil {
		t.Fatal(err)
	}
	time.Sleep(2 * time.Second) // in which a backup is due
	if names := backupsOf(alone); len(names) > 0 {
		t.Errorf("without a leader, %s has written %q", alone.ID, names)
	}
	w.restart()
	awaitBackup(alone)
}
