package containers_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestAProjectOfTheFifthReleaseIsAppliedAgainWithoutARestart(t *testing.T) {
	tier.Soak(t, "projects")
	old := binaries.Release(t, fifthRelease)
	p := prepareProject(t, interruptedProject)
	h1, h2 := p.hosts["h1"], p.hosts["h2"]
	var err error
	p.Cluster, err = nodes.New(nodes.Options{
		Binary: filepath.Join(old, "asserver"), Dir: p.TempDir(), Size: 1,
		Providers: fmt.Sprintf(interruptedProviders, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address),
	})
	p.must(err)
	p.Cleanup(p.Stop)
	p.startNodes()
	p.awaitOutput("h2", "host", "list")
	p.setVariables("1", "alpha")
	applyWithOld := func() {
		c := p.command("apply", "--wait")
		c.Path = filepath.Join(old, "asctl")
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	applyWithOld()
	before := p.starts()

	p.want(0, "", "diff")
	p.want(0, "project shop is ready in namespace shop", "apply", "--wait")
	p.exchangeNodes(binaries.Path(p, "asserver"))
	p.want(0, "group/db unchanged", "apply", "--wait")
	p.eventually("the upgrade is final", func() error {
		_, err := p.try("cluster", "finalize-upgrade", "--yes")
		return err
	})
	p.want(0, "configuration/db unchanged", "apply", "--wait")
	p.want(0, "", "diff")
	applyWithOld()

	if after := p.starts(); len(before) != 3 || !maps.Equal(before, after) {
		t.Errorf("the containers were %v, and are %v", before, after)
	}
	p.wantPage("alpha schema-1") // the migration has run once
}
