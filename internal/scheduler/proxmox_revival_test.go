package scheduler

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/internal/reports"
)

func withCheckedPool(s *autoscaling.GroupSpec) {
	withPoolAndList(s)
	s.HealthCheck.Types = append(s.HealthCheck.Types, autoscaling.HealthBalancer)
}

func (f *pveFixture) setHealth(v *proxmoxtest.VM, health providers.TargetHealth) {
	var id string
	f.With(func(*pveCluster) { id = strings.TrimPrefix(v.Config["name"], "as-") })
	f.balancer.set(func() { f.balancer.health[id] = health })
}

// shutDownForWork pauses a group of one, and returns its machine once the state has its end.
func (f *pveFixture) shutDownForWork(spec func(*autoscaling.GroupSpec)) (g autoscaling.UID, v *proxmoxtest.VM) {
	g = f.group("web", 1, spec)
	f.serves(g, 1)
	f.must(func(tx *fsm.Tx) error {
		_, err := f.ops.PauseGroup(tx, control.GroupRequest{Name: webGroup})
		return err
	})
	f.With(func(c *pveCluster) {
		v = c.Machines()[0]
		c.AsRoot("qmshutdown", v)
	})
	f.setHealth(v, providers.TargetUnhealthy)
	f.eventually(5*time.Minute, "the state has the end", func() bool { return f.instances(g)[0].Stopped })
	return g, v
}

func (f *pveFixture) startAgain(v *proxmoxtest.VM) {
	f.With(func(c *pveCluster) {
		v.Started = time.Now()
		c.RootTask("qmstart", v, "OK")
	})
}

// resumeRevived resumes the group as the API does if it has not found the machine off.
func (f *pveFixture) resumeRevived(g autoscaling.UID) {
	id := f.instances(g)[0].ID
	f.must(func(tx *fsm.Tx) error {
		reports.RecordMachineRevived(tx, g, id)
		_, err := f.ops.ResumeGroup(tx, control.GroupRequest{Name: webGroup})
		return err
	})
}

func TestProxmoxMachineThatIsStartedAgainGetsTheTimeOfALaunch(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g, v := f.shutDownForWork(withCheckedPool)
		f.startAgain(v)
		f.resumeRevived(g)
		time.Sleep(5 * time.Minute)
		if !f.stillRuns(v) {
			t.Fatalf("it was replaced during its boot\n%s", f.dump())
		}
		f.eventually(15*time.Minute, "it is replaced, since it never passes", func() bool { return !f.stillRuns(v) })
	})
}

func TestProxmoxMachineThatIsStillOffIsReplacedAfterAResume(t *testing.T) {
	onProxmox(t, func(_ *testing.T, f *pveFixture) {
		g, _ := f.shutDownForWork(nil)
		was := f.instances(g)[0].ID
		f.resumeRevived(g)
		f.eventually(2*time.Minute, "it is gone", func() bool { return f.View().Instance(g, was).State.Final() })
	})
}

// lateAPI delays each response, which is then out of date.
type lateAPI struct{ api http.RoundTripper }

func (l lateAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	defer time.Sleep(2 * time.Second)
	return l.api.RoundTrip(r)
}

func TestProxmoxListingFromBeforeAResumeEndsNoMachine(t *testing.T) {
	for offset := time.Second / 2; offset < 30*time.Second; offset += 2 * time.Second {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			g, v := f.shutDownForWork(nil)
			f.resign()
			f.transport = lateAPI{f.API}
			f.failOver()
			time.Sleep(offset)
			f.startAgain(v)
			f.resumeRevived(g)
			time.Sleep(3 * time.Minute)
			if !f.stillRuns(v) {
				t.Fatalf("after %s: the machine was deleted\n%s", offset, f.dump())
			}
		})
	}
}
