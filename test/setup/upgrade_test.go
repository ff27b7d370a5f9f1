package setup_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

const (
	// firstWithClusterUp is version 0.4.0.
	firstWithClusterUp = "0d668c280b6f56221de7672dded201ecf077435b"
	// released is the previous release. tools/lint.sh names the same commit.
	released = "4a6ed13bf361653a62e76886b2a30f6b1e03818d"
)

// install gives your computer the asctl and the asserver in a directory.
func (s *site) install(dir string) {
	s.Helper()
	for _, program := range []string{"asctl", "asserver"} {
		s.must(s.You.Copy(filepath.Join(dir, program), "/usr/local/bin/"+program))
	}
}

func TestClusterUpUpgradesTheFirstReleaseThatHasIt(t *testing.T) {
	tier.Soak(t, "setup")
	newSite(t, 1, 2, 3).upgradeFrom(firstWithClusterUp)
}

func TestClusterUpUpgradesThePreviousReleaseAndGoesBack(t *testing.T) {
	tier.Soak(t, "setup")
	s := newSite(t, 1, 2, 3)
	s.upgradeFrom(released)
	s.step("the way back", (*site).goBack)
}

// upgradeFrom lets a release create the cluster and its directory, and runs "cluster up" of this tree with that.
func (s *site) upgradeFrom(commit string) {
	s.install(binaries.Release(s, commit))
	s.you(s.up())
	s.deployShop()
	s.install(binaries.Dir(s))
	s.refused("asctl group set-desired shop 3", "asctl cluster up")
	s.step("the upgrade", func(s *site) {
		defer s.unchanged(containers, s.nodes...)()
		defer s.unchanged("cd "+clusterDirectory+"; sha256sum master-key ca.pem ca-key.pem", s.You)()
		defer s.startLoad(shop, s.nodes...)()
		s.you(s.up())
		s.checkUpgraded()
		s.you("asctl cluster status", fmt.Sprintf("state level %d ", fsm.StateLevel))
		s.you("asctl cluster finalize-upgrade")
		s.you("asctl apply -f shop.yaml --wait", "group/shop unchanged")
	})
	s.step("a second run changes nothing", (*site).secondRunChangesNothing)
}

// goBack follows "Go back" in docs/operate/upgrade.md.
func (s *site) goBack() {
	// The empty cluster replaces the loader of private ports on a host without instances, so only instances count.
	const instances = "docker ps -qf label=as.instance | xargs -r docker inspect -f '{{.Id}} {{.State.StartedAt}}'"
	defer s.unchanged(instances, s.nodes...)()
	file := fmt.Sprintf("before-level-%d.snapshot", fsm.StateLevel)
	for _, node := range s.nodes {
		if s.on(node, "find /var/lib/as -maxdepth 1 -name "+file) != "" {
			s.you("scp root@" + node.Address + ":/var/lib/as/" + file + " .")
		}
	}
	for _, node := range s.nodes {
		s.on(node, "systemctl stop asserver; find /var/lib/as -mindepth 1 -delete")
	}
	s.install(binaries.Release(s, released))
	s.you("rm " + clusterDirectory + "/nodes.yaml")
	s.you(s.up())
	s.you("asctl snapshot restore " + file + " --take-over --yes")
	s.you("asctl cluster confirm-restore --adopt")
	s.checkUpgraded()
	s.await(s.You, "curl -fsS https://"+shop+"/", `^i-\w+ v1$`)
}
