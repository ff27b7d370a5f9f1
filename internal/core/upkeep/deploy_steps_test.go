package upkeep_test

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

var stepsFile = flag.String("deploy.steps", "", "write each step of 1,000 random deploys to this file")

func draw[T any](w *deployWorld, among ...T) T { return among[w.random.IntN(len(among))] }

func (w *deployWorld) drawBehaviour() behaviour {
	return draw(w, behaviour{}, behaviour{}, behaviour{}, behaviour{}, behaviour{fails: 1}, behaviour{fails: 0.15}, behaviour{refuses: 1},
		behaviour{latency: time.Second}, behaviour{hangs: true}, behaviour{isSilent: true}, behaviour{isFrozen: true})
}

func (w *deployWorld) drawAccident() {
	try := func(op func(*fsm.Tx, control.GroupRequest) (*autoscaling.Group, error)) { w.call(op) }
	switch serving := w.inService(); w.random.IntN(14) {
	case 0:
		w.changeLeader()
	case 1:
		w.Exec(fmt.Sprint("set-desired web ", w.random.IntN(5)))
	case 2:
		w.check(draw(w, "v1", "v2"), draw(w, true, false))
	case 3:
		w.Exec("report web/faults " + draw(w, "0", "0", "5"))
	case 4:
		w.Exec(draw(w, "pause web", "resume web", "resume web"))
	case 5, 6:
		try(w.Ops.ContinueRefresh)
	case 7:
		w.images[draw(w, "v1", "v2")] = w.drawBehaviour()
	case 8:
		w.perSecond = draw(w, 0, 0.1, 5)
	case 9:
		w.release(draw(w, "v1", "v2", "v3"), w.drawBehaviour())
	case 10:
		w.Advance(draw(w, time.Minute, 6*time.Minute, time.Hour))
	case 11:
		w.isBlind = !w.isBlind
	case 12:
		if len(serving) > 0 {
			w.Gone(draw(w, serving...))
		}
	case 13:
		if len(serving) > 0 {
			w.Exec("protect web i" + strings.TrimLeft(string(draw(w, serving...).ID[2:]), "0"))
		}
	}
}

// A change that is to keep all decisions about deploys writes the same file as the commit before it.
func TestStepsOfRandomDeploys(t *testing.T) {
	seeds := uint64(10)
	if *stepsFile != "" {
		seeds = 1000
	}
	var all strings.Builder
	for seed := range seeds {
		steps := stepsOfRandomDeploy(t, seed)
		if seed < 10 && steps != stepsOfRandomDeploy(t, seed) {
			t.Errorf("seed %d takes other steps when it is repeated", seed)
		}
		fmt.Fprintf(&all, "# seed %d\n%s", seed, steps)
	}
	if *stepsFile == "" {
		return
	}
	if err := os.WriteFile(*stepsFile, []byte(all.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func stepsOfRandomDeploy(t *testing.T, seed uint64) string {
	w := newDeployWorld(t, seed, witness(seed%6), fmt.Sprint("desired=", 1+seed/6%4))
	w.tellsRecords = true
	w.perSecond = draw(w, 0, 0.05, 0.5, 5)
	w.editRollout(func(r *autoscaling.Rollout) {
		r.Checkpoints = draw(w, nil, nil, []int32{50})
		r.RequireApproval = w.random.IntN(8) == 0
		r.AutoRollback = w.random.IntN(8) != 0
		r.MaxLatencyFactor = draw(w, 0.0, 2)
		r.MaxErrorPercent = draw(w, 5.0, 5, 5, 5, 100)
		r.BakeTime = draw(w, 0, 30*time.Second, 30*time.Second)
	})
	if w.random.IntN(4) == 0 {
		w.addAlarm()
	}
	w.release("v2", w.drawBehaviour())
	for n := 0; n < 250 && w.Group("web").Refresh.Runs(); n++ {
		if w.random.IntN(12) == 0 {
			w.drawAccident()
		}
		w.tick()
	}
	return w.text.String()
}
