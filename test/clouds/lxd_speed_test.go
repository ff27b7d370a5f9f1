package clouds

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

var earlier = flag.String("earlier", "", "directory with the asserver and the asctl of a release, to compare the times on LXD with")

// lxdTimes has the medians of three rounds. A single repair is quick if a listing happens to follow the deletion.
type lxdTimes struct{ launch, repair time.Duration }

// TestLXDWaitsForNoLag launches machines and repairs deleted ones. It judges the times only with -earlier.
func TestLXDWaitsForNoLag(t *testing.T) {
	tier.Soak(t, "clouds")
	t.Parallel()
	for _, provider := range []string{"incus", "cli"} {
		var now, before lxdTimes
		t.Run(provider, func(t *testing.T) {
			t.Run("now", func(t *testing.T) { now = measureLXD(t, provider, binaries.Dir(t)) })
			if *earlier != "" {
				t.Run("earlier", func(t *testing.T) { before = measureLXD(t, provider, *earlier) })
			}
		})
		const noise = 2 * time.Second
		if *earlier != "" && (now.launch > before.launch+noise || now.repair > before.repair+noise) {
			t.Errorf("%s takes %v, and took %v", provider, now, before)
		}
	}
}

func measureLXD(t *testing.T, provider, programs string) lxdTimes {
	t.Parallel()
	s := lxdtest.New(t, newNetwork())
	f := fixture{
		Programs: programs, Provider: fmt.Sprintf("{type: incus, url: %q}", s.URL()),
		Configuration: "image: tiny, stopTimeout: 1s",
		Machines:      func() []string { return strings.Fields(lxc(t, s, "list --format=csv --columns=n")) },
	}
	if provider == "cli" {
		text, err := exec.Command(filepath.Join(programs, "asctl"), "example", "commands/lxc").Output()
		check(t, err)
		check(t, os.WriteFile(s.Path("lxc.yaml"), text, 0o600))
		env, _ := json.Marshal(lxcEnv(s))
		f.Provider = fmt.Sprintf("{type: cli, commands: %s, env: %s}", s.Path("lxc.yaml"), env)
	}
	r := start(t, f)
	var launches, repairs []time.Duration
	for size := 1; size <= 3; size++ {
		began := time.Now()
		r.apply("web", size, "")
		lost := r.inService("web", size)[0]
		launches = append(launches, time.Since(began))
		lxc(t, s, "delete --force "+lost)
		began = time.Now()
		r.eventually("the deleted machine is replaced", func() (any, bool) {
			machines := r.inService("web", size)
			return machines, !slices.Contains(machines, lost)
		})
		repairs = append(repairs, time.Since(began))
		r.awaitMachines(r.inService("web", size))
	}
	t.Logf("launches %v, repairs %v", launches, repairs)
	slices.Sort(launches)
	slices.Sort(repairs)
	return lxdTimes{launches[1], repairs[1]}
}
