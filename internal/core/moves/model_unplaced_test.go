package moves_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/core/backups"
)

// TestHistoriesLoseNoDataOfAnEarlierRelease begins with the loss of a cluster whose backups have no ids.
func TestHistoriesLoseNoDataOfAnEarlierRelease(t *testing.T) {
	drawReusedNames(t, []uint64{40, 154, 196}, func(m *model) {
		m.dropIDs()
		m.rename()
		m.newCluster()
	})
}

func TestHistoriesLoseNoDataToAReusedName(t *testing.T) {
	drawReusedNames(t, []uint64{13}, (*model).rename)
}

// drawReusedNames runs histories in which unrelated services take former names. seeds have found bugs.
func drawReusedNames(t *testing.T, seeds []uint64, begin func(*model)) {
	restore := func(m *model) { m.fill() }
	steps := []func(*model){
		(*model).rename, (*model).rename, (*model).reuseName, (*model).reuseName, (*model).backUp,
		(*model).prune, (*model).loseHost, (*model).newCluster, (*model).restoreInPlace, restore, restore,
	}
	for n := range *modelSeeds {
		seed := *firstSeed + n
		if hasKeptVolume := seed%4 < 3; hasKeptVolume {
			seeds = append(seeds, seed)
		}
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newModel(t, seed)
			m.reused = map[string]bool{}
			begin(m)
			for range 12 {
				m.Advance(time.Minute)
				steps[m.random.IntN(len(steps))](m)
				m.startAll()
			}
		})
	}
}

// dropIDs leaves the tags that a release before 0.7.0 writes.
func (m *model) dropIDs() {
	for n, s := range m.catalog {
		tags := fmt.Sprintf("good cluster=c namespace=default method=%s volume=%s group=%s path=%s", s.Method, s.Volume, s.Group, s.Path)
		m.catalog[n] = backups.ParseSnapshot(s.ID, s.Time, 1, strings.Fields(tags))
	}
	for service := range m.groups {
		m.forgetHostname(service)
	}
}

// reuseName gives a renamed service's first name to an unrelated exclusive one, or removes that again.
func (m *model) reuseName() {
	name := groupNames[m.random.IntN(2)][0]
	switch {
	case slices.Contains(m.groups[:], name):
	case m.View().GroupByID("default", name) != nil:
		m.t.Log("remove the unrelated", name)
		m.remove(name)
	default:
		m.t.Log("an unrelated service is named", name)
		m.reused[name] = true
		m.group(name, idle())
	}
}
