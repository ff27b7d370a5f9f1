package plan_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/test/tier"
)

const (
	h3IsLost      = "; silence h3; 61s; silence h3; 30s"
	hasFailedOver = h3IsLost + "; ? db serves 1; - IN_SERVICE on h3"
	waitsOnH3     = h3IsLost + "; 10m; ? IN_SERVICE on h3; - db@h0, db@h1, db@h4"
	hostIsLost    = "; silence; 61s; report"
)

// onH3 returns the steps after which an exclusive group serves on h3, and may run anywhere.
func onH3(settings string) string { return "DB exclusive on=h3 " + settings + "; 1m; DB anywhere; 2m" }

func TestOnlyAGroupWithoutDataFailsOver(t *testing.T) {
	tier.Long(t)
	playVolumes(t, "0s", map[string]string{
		"no data":              onH3("failover") + hasFailedOver + "; heal; 1m; ? db serves 1; - on h3:",
		"without the field":    onH3("") + waitsOnH3,
		"set later":            onH3("") + "; DB failover; 5m; ? starts [db@h3 db@h3]" + hasFailedOver,
		"set after the loss":   onH3("") + waitsOnH3 + "; DB failover" + hasFailedOver,
		"a disposable path":    onH3("failover image=pg1 disposable") + hasFailedOver,
		"a named volume":       onH3("failover mount=data") + waitsOnH3,
		"one that it reads":    onH3("failover mount=data:ro") + waitsOnH3,
		"one that it lists":    "CACHE mount=data share=data on=h3; 1m;" + onH3("failover share=data") + waitsOnH3 + "; - db TERM",
		"a kept volume":        "no-survey;" + onH3("failover image=pg1") + waitsOnH3,
		"a released one":       onH3("failover image=pg1") + "; DB release" + waitsOnH3,
		"an inherited one":     onH3("failover image=pg1 mount=data") + "; DB unmount; 3m" + waitsOnH3,
		"one that it has left": onH3("failover image=pg1") + "; DB image=v2; 3m" + hasFailedOver,
		"data after the loss":  onH3("failover") + hasFailedOver + "; DB image=pg1; 3m; DB image=pg2" + hasItsData,
		"a restored state":     onH3("failover") + "; save; DB image=pg1; 3m; silence h3; restore" + waitsOnH3,
		"surveyed again":       onH3("failover") + "; save; restore; 1m" + hasFailedOver,
		"restored afterwards":  onH3("failover") + hasFailedOver + "; save; restore; DB image=v2; 3m; ? db serves 1, SUCCESSFUL",
		"started while not exclusive": "no-survey; DB exclusive failover manual on=h3; DB exclusive=no; 1m; DB exclusive anywhere" +
			waitsOnH3,
	})
	playVolumes(t, "old-release", map[string]string{
		"after an upgrade":   onH3("") + "; new-release; DB failover; 10s" + hasFailedOver,
		"with a kept volume": onH3("image=pg1") + "; new-release; DB failover; 10s" + waitsOnH3,
		"not recorded yet":   onH3("image=pg1") + "; no-survey; new-release; DB failover" + waitsOnH3,
	})
}

func TestASingleInstanceThatIsNotExclusiveFailsOverUnconfirmed(t *testing.T) {
	tier.Long(t)
	playVolumes(t, "DB on=h3 manual; 1m; DB anywhere", map[string]string{
		"with the field": "DB failover" + hasFailedOver,
		"without it":     "0s" + waitsOnH3,
	})
	playVolumes(t, "DB on=h3 manual mount=data; 1m; DB anywhere", map[string]string{
		"with a volume": "DB failover" + waitsOnH3,
	})
}

func TestExplanationsSayWhetherAGroupFailsOver(t *testing.T) {
	tier.Long(t)
	for _, c := range []struct {
		script, want string
		needsFence   bool
	}{
		{"10s; silence h3; 10s", "until the host has been silent for host-lost-after", false},
		{"10s" + h3IsLost + "; 10m", "removed when it responds", false},
		{"no-survey" + h3IsLost, "may have a volume that is not recorded yet", true},
		{"default/db image=pg1; 3m" + h3IsLost, "has volume kept-1 there", true},
	} {
		w := newVolumeWorld(t, 1, map[string]int{})
		w.play("old-release; label h3 h3;" + strings.ReplaceAll(onH3("")+"; new-release; DB failover;", "DB", "default/db") + c.script)
		r := w.view().Reader
		told := fmt.Sprint(explain.Group(r, r.GroupByID("default", "db"), w.now), explain.Findings(r, "", w.now))
		if !strings.Contains(told, c.want) || strings.Contains(told, "--fenced") != c.needsFence {
			t.Errorf("after %q: %s", c.script, told)
		}
	}
}

func TestDeploysAndJobsGoOnAfterAFailover(t *testing.T) {
	tier.Long(t)
	const moved = "0s" + hostIsLost + "; 30s; ? starts [v1 v1], serving [v1], machines 2; "
	playAll(t, "deploy; create exclusive failover unbalanced; 1m", map[string]string{
		"the host returns":  moved + "heal; 1m; ? starts [v1 v1], serving [v1], machines 1",
		"it returns early":  "silence; 30s; heal; 5m; ? starts [v1], serving [v1]",
		"a second host":     moved + "2m" + hostIsLost + "; 30s; ? starts [v1 v1 v1], serving [v1], moves 2",
		"a deploy":          moved + "deploy; 3m; ? serving [v2], refresh SUCCESSFUL, moves 1",
		"a bad deploy":      moved + "deploy crashes; 5m; ? serving [v1], ROLLED_BACK",
		"a migration":       moved + "set migrating; deploy; 4m; ? starts [v1 v1 job2 v2], refresh SUCCESSFUL",
		"a job":             moved + "desired 0; 1m; run; 1m; ? jobs [SUCCEEDED]",
		"while it migrates": "set migrating; last 2h; deploy; 1m" + hostIsLost + "; 1m; ? jobs [UNKNOWN], serving [v1], ROLLED_BACK",
	})
}

func TestADeploySurvivesTheLossOfItsHostAtAnyMoment(t *testing.T) {
	tier.Long(t)
	for _, traits := range []string{"unbalanced", "balanced"} {
		scripts := map[string]string{}
		for _, seconds := range []int{0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 14, 16, 20, 25, 30, 40} {
			scripts[fmt.Sprint(traits, seconds)] = fmt.Sprintf(`deploy; %ds; silence; 61s; lose-silent; 50s; ? serving [v;
				4m; ? serving [v2], refresh SUCCESSFUL; heal; 2m; ? serving [v2], machines 1`, seconds)
		}
		playAll(t, "deploy; create exclusive failover "+traits+"; 1m", scripts)
	}
}

func (w *jobWorld) noteLeftBehind(g *autoscaling.Group) {
	if !g.Failover {
		return
	}
	for i := range w.view().InstancesAndJobs(g.UID) {
		_, v := w.recordOf(string(i.ID))
		h := w.view().Host(i.Provider, i.Host)
		if h != nil && h.LostSince != 0 && len(v.Template.ProviderConfig) == 0 {
			w.leftBehind[string(i.ID)] = true
		}
	}
}

// TestFailoverSimulation disturbs a jobWorld whose hosts are often lost. A machine may start only beside those that
// were left behind. Odd seeds change the leader at every step.
func TestFailoverSimulation(t *testing.T) {
	tier.Long(t, "simulations", "reasons")
	leftBehind := 0
	for seed := range seedsOf(seedCounts{fixed: max(4, *jobSeedsFlag/10), new: 250}) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newJobWorld(t, seed, map[string]int{})
			create := "create exclusive failover " + pick(w.deploys, "unbalanced", "migrating", "hooks", "mortal")
			w.play("last 5s; deploy")
			w.calm = w.oneIn(3)
			for range 300 {
				if len(w.groups()) == 0 {
					w.act(create)
				}
				if w.oneIn(30) {
					w.act("silence")
					w.act("lose")
				}
				w.disturb()
				if seed%2 == 1 {
					w.loseLeader()
				}
				w.wait(time.Second)
			}
			w.finish()
			leftBehind += len(w.leftBehind)
		})
	}
	if leftBehind == 0 && hasFixedSeeds() {
		t.Error("no seed left a machine behind")
	}
}
