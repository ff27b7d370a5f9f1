package containers_test

import (
	"fmt"
	"maps"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/cluster/nodes"
	"github.com/asctl/as/test/tier"
)

func TestAProjectOfTheFifthReleaseIsAppliedAgainWithoutARestart(t *testing.T) {
	tier.Soak(t, "projects")
	p := prepareProject(t, interruptedProject)
	p.release = binaries.Release(t, fifthRelease)
	h1, h2 := p.hosts["h1"], p.hosts["h2"]
	var err error
	p.Cluster, err = nodes.New(nodes.Options{
		Binary: p.program("asserver"), Dir: p.TempDir(), Size: 1,
		Providers: fmt.Sprintf(interruptedProviders, h1.Endpoint(), h1.Address, h2.Endpoint(), h2.Address),
	})
	p.must(err)
	p.Cleanup(p.Stop)
	p.startNodes()
	p.awaitOutput("h2", "host", "list")
	p.setVariables("1", "alpha")
	p.want(0, "", "apply", "--wait")
	before := p.starts()

	p.upgradeNodes()
	p.want(0, "configuration/db unchanged", "apply", "--wait")
	p.want(0, "group/db unchanged", "apply", "--wait")
	p.want(0, "", "diff")

	if after := p.starts(); len(before) != 3 || !maps.Equal(before, after) {
		t.Errorf("the containers were %v, and are %v", before, after)
	}
	p.wantPage("alpha schema-1") // the migration has run once
}
