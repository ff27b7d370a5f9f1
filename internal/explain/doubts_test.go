package explain

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
)

func newServingStory(t *testing.T) *story {
	s := newStory(t)
	s.want(1)
	s.Drive()
	s.wantDoubts("")
	return s
}

func (s *story) wantDoubts(want string, texts ...string) {
	s.t.Helper()
	var codes []string
	said := ""
	for _, d := range Doubts(s.View().Reader, s.Group("web"), s.Group("web").Desired, s.Now, nil) {
		codes = append(codes, string(d.Code))
		said += d.Reason + " " + d.Command
	}
	if got := strings.Join(codes, " "); got != want {
		s.t.Fatalf("the doubts are %q, want %q: %s", got, want, said)
	}
	for _, text := range texts {
		if !strings.Contains(said, text) {
			s.t.Errorf("want %q in: %s", text, said)
		}
	}
}

func (s *story) endTwice(reason note.Note) {
	for n := 1; n <= 2; n++ {
		s.Advance(10 * time.Second)
		i := s.nth(n)
		s.Write(func(tx *fsm.Tx) { lifecycle.EndMachineFor(tx, i.Group, i.ID, reason) })
		s.Drive()
	}
}

func (s *story) setBuild(build string) {
	s.run(func(tx *fsm.Tx) error {
		name := control.ConfigurationName{Namespace: "default", ID: "app"}
		edit := func(t *autoscaling.Template) { t.Image = build }
		_, _, err := s.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
		return err
	})
}

func (s *story) alter(change func(*autoscaling.Group, *autoscaling.Instance)) {
	g := *s.Group("web")
	i := *s.nth(1)
	change(&g, &i)
	s.Write(func(tx *fsm.Tx) {
		tx.PutGroup(&g)
		tx.PutInstance(&i)
	})
}

func TestALoopIsADoubtUntilAnInstanceOutlivesIt(t *testing.T) {
	for code, reason := range map[string]note.Note{
		"CRASH_LOOP": note.MachineEnded("exit status 1"),
		"EXIT_LOOP":  note.MachineFinished("exit status 0"),
		"":           note.MachineInterrupted("Docker restarted"),
	} {
		s := newServingStory(t)
		s.endTwice(reason)
		s.Advance(10 * time.Second)
		s.wantDoubts(code)
		s.Advance(10 * time.Second)
		s.wantDoubts("")
	}
}

func TestMachinesThatWereRemovedAreNoLoop(t *testing.T) {
	s := newServingStory(t)
	s.endTwice(note.MachineLost())
	s.wantDoubts("")
}

func TestANewVersionIsNotBlamedForALoop(t *testing.T) {
	s := newServingStory(t)
	s.endTwice(note.MachineEnded("exit status 3"))
	s.wantDoubts("CRASH_LOOP", "status 3", "instance logs")
	s.setBuild("mended")
	s.endMachine(s.nth(3), "exit status 3")
	s.Drive()
	s.wantDoubts("")
}

func TestOneCrashIsNoLoop(t *testing.T) {
	for uptime, want := range map[time.Duration]string{time.Second: "STARTING", time.Hour: ""} {
		s := newServingStory(t)
		s.Advance(uptime)
		s.endMachine(s.nth(1), "exit status 1")
		s.wantDoubts("SHORT")
		s.Drive()
		s.wantDoubts(want)
	}
}

func TestAnInstanceOnASilentHostDoesNotServe(t *testing.T) {
	s := newServingStory(t)
	s.Write(func(tx *fsm.Tx) { tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", UnreachableSince: tx.Now()}) })
	s.wantDoubts("")
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) { i.Host = "h1" })
	s.wantDoubts("HOST_SILENT", "host h1 does not respond")
	s.alter(func(g *autoscaling.Group, _ *autoscaling.Instance) { g.KeepUnknown = true })
	s.wantDoubts("HOST_NEEDED", "--fenced")
}

func TestOnlyOtherContentIsOutdated(t *testing.T) {
	s := newServingStory(t)
	s.setBuild("2")
	s.wantDoubts("OUTDATED", "runs app@1, not app@2", "onChange")
	s.setBuild("")
	s.wantDoubts("")
}

func TestAServiceStartsUntilItsPortOpens(t *testing.T) {
	for _, opens := range []bool{true, false} {
		s := newServingStory(t)
		s.alter(func(g *autoscaling.Group, _ *autoscaling.Instance) { g.ServiceNames = []string{"web"} })
		s.Advance(settleTime)
		s.wantDoubts("STARTING", "port 8080")
		if i := s.nth(1); opens {
			s.Write(func(tx *fsm.Tx) { reports.RecordOpenPorts(tx, i.Group, i.ID, []int32{8080}) })
		} else {
			s.declarePortInImage()
			s.Advance(portTime) // a worker with the image of a server
		}
		s.wantDoubts("")
	}
}

func TestAnOpenPortProvesLessThanACheck(t *testing.T) {
	for path, want := range map[string]string{"": "UNPROVEN", "/up": ""} {
		s := newServingStory(t)
		s.alter(func(g *autoscaling.Group, _ *autoscaling.Instance) {
			g.ServiceNames = []string{"web"}
			g.Balancers = []autoscaling.BalancerRef{{Provider: "edge", Pool: "web", HealthPath: path}}
		})
		s.openPorts()
		s.wantDoubts(want)
		s.Advance(settleTime)
		s.wantDoubts("")
	}
}

func TestAServiceStartsUntilItsOldVersionHasLeftTheNames(t *testing.T) {
	s := newServingStory(t)
	s.setBuild("2")
	s.want(2)
	s.Drive()
	s.Advance(time.Minute)
	s.alter(func(g *autoscaling.Group, i *autoscaling.Instance) {
		g.ServiceNames = []string{"web"}
		g.Desired = 1
		i.State = autoscaling.Terminating
		i.Step = autoscaling.StepDrain
		i.Deadline = s.Now.Add(time.Minute)
	})
	s.openPorts()
	s.wantDoubts("")
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) {
		i.ChangeSpec(func(spec *autoscaling.InstanceSpec) {
			spec.Naming = &autoscaling.Naming{State: autoscaling.AttachmentDraining}
		})
	})
	s.wantDoubts("STARTING")
}

func TestAnUnreachableMachineIsADoubt(t *testing.T) {
	s := newServingStory(t)
	platform := controltest.NewPlatform()
	if doubts := ProviderDoubts(s.View().Reader, s.Group("web"), platform); doubts != nil {
		t.Fatalf("a machine that runs has the doubts %v", doubts)
	}
	platform.Unreachable = func(string) bool { return true }
	doubts := ProviderDoubts(s.View().Reader, s.Group("web"), platform)
	if len(doubts) != 1 || doubts[0].Code != "HOST_SILENT" {
		t.Errorf("the doubts are %v, want HOST_SILENT", doubts)
	}
}

func TestAnInstanceThatFailsItsCheckHasNotEnded(t *testing.T) {
	s := newServingStory(t)
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) {
		i.Health = autoscaling.HealthUnhealthy
		i.ChangeTrouble(func(t *autoscaling.Trouble) {
			t.UnhealthySince = s.Now
			t.UnhealthySource = autoscaling.SourceMachineCheck
			t.UnhealthyReason = note.MachineCheckFails("another program has paused the container")
		})
	})
	s.wantDoubts("STARTING SHORT", "is unhealthy, and starts again: the health check fails: another program has paused")
}

func TestAGroupHasToStayUpAfterARestore(t *testing.T) {
	s := newStory(t)
	s.want(1)
	s.Drive()
	g := *s.Group("web")
	g.VolumeRestoreTime = s.Now
	if doubts := Doubts(s.View().Reader, &g, g.Desired, s.Now.Add(time.Second), nil); len(doubts) != 1 || doubts[0].Code != "UNPROVEN" {
		t.Errorf("at first, the doubts are %+v", doubts)
	}
	if doubts := Doubts(s.View().Reader, &g, g.Desired, s.Now.Add(settleTime), nil); len(doubts) > 0 {
		t.Errorf("later, the doubts are %+v", doubts)
	}
}

func TestAGroupThatFailsItsPoolIsNotReady(t *testing.T) {
	s := newStory(t)
	s.want(1)
	s.Drive()
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) {
		i.Balancers = []autoscaling.BalancerAttachment{{Provider: "edge", Pool: "web", State: autoscaling.AttachmentActive, Checked: true}}
	})
	if doubts := Doubts(s.View().Reader, s.Group("web"), s.Group("web").Desired, s.Now, nil); len(doubts) != 1 || doubts[0].Code != "MACHINE_DOWN" {
		t.Errorf("the doubts are %+v", doubts)
	}
}

func TestAGroupThatFailsItsProbeIsNotReady(t *testing.T) {
	s := newStory(t)
	s.want(1)
	s.Drive()
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) { i.ProbeChecked = true })
	g := *s.Group("web")
	if doubts := Doubts(s.View().Reader, &g, g.Desired, s.Now, nil); len(doubts) > 0 {
		t.Errorf("without a probe, its old result causes %+v", doubts)
	}
	g.HealthCheck.Types = []autoscaling.HealthType{autoscaling.HealthProbe}
	g.HealthCheck.Probe = &autoscaling.Probe{}
	if doubts := Doubts(s.View().Reader, &g, g.Desired, s.Now, nil); len(doubts) != 1 || doubts[0].Code != "MACHINE_DOWN" {
		t.Errorf("the doubts are %+v", doubts)
	}
}

func (s *story) openPorts() {
	for i := range s.View().Instances(s.Group("web").UID) {
		s.Write(func(tx *fsm.Tx) { reports.RecordOpenPorts(tx, i.Group, i.ID, []int32{8080}) })
	}
}

// declarePortInImage leaves the port to the instance's endpoints, where a provider reports those of an image.
func (s *story) declarePortInImage() {
	i := s.nth(1)
	s.Write(func(tx *fsm.Tx) {
		v := *tx.ConfigurationVersion(i.Configuration, i.Version)
		v.Template.Ports = nil
		tx.PutConfigurationVersion(&v)
	})
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) {
		i.Published = &autoscaling.Published{Endpoints: []autoscaling.Endpoint{{Port: 8080, Address: "10.0.0.1:32768"}}}
	})
}

func TestAClosedPortIsNeverAcceptedOfAVersionThatHasListened(t *testing.T) {
	s := newServingStory(t)
	s.alter(func(g *autoscaling.Group, _ *autoscaling.Instance) { g.ServiceNames = []string{"web"} })
	s.Advance(40 * time.Second)
	s.wantDoubts("STARTING")
	s.Advance(time.Hour)
	s.wantDoubts("PORT_CLOSED")
	s.openPorts()
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) { i.SetNaming(nil) }) // like its successor
	s.wantDoubts("MACHINE_DOWN PORT_CLOSED")
}

func TestANewCheckIsADoubtUntilItHasPassedOrFailed(t *testing.T) {
	s := newServingStory(t)
	setProbe := func(probe *autoscaling.Probe, types ...autoscaling.HealthType) {
		s.Advance(time.Second)
		s.MustDo(func(tx *fsm.Tx) error {
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"},
				func(g *autoscaling.GroupSpec) {
					g.HealthCheck.Probe = probe
					g.HealthCheck.Types = append(types, autoscaling.HealthProvider)
				}))
			return err
		})
	}
	withoutPass := func() []Doubt {
		return Doubts(s.View().Reader, s.Group("web"), s.Group("web").Desired, s.Now, func(r fsm.Reader, g *autoscaling.Group) map[autoscaling.InstanceID]string {
			unpassed := map[autoscaling.InstanceID]string{}
			for i := range r.Instances(g.UID) {
				unpassed[i.ID] = "its probe"
			}
			return unpassed
		})
	}
	s.Advance(time.Hour)
	for _, path := range []string{"/up", "/healthz"} {
		probe := autoscaling.Probe{HTTPPath: path, Interval: 10 * time.Second, Timeout: 2 * time.Second}
		probe.UnhealthyThreshold = 3
		probe.HealthyThreshold = 1
		setProbe(&probe, autoscaling.HealthProbe)
		s.Advance(9 * time.Second)
		s.wantDoubts("UNPROVEN", "health check has changed")
		s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) { i.StateTime = s.Now.Add(-time.Second) }) // by the former check
		s.Advance(time.Hour)
		s.wantDoubts("")
		if doubts := withoutPass(); len(doubts) != 1 || !strings.Contains(doubts[0].Reason, "has not passed its probe") {
			t.Fatalf("without a pass, the doubts are %v", doubts)
		}
	}
	s.alter(func(_ *autoscaling.Group, i *autoscaling.Instance) { i.ProbeChecked = true })
	if doubts := withoutPass(); len(doubts) != 1 || doubts[0].Code != "MACHINE_DOWN" {
		t.Fatalf("after a failure, the doubts are %v", doubts)
	}
	setProbe(nil)
	s.wantDoubts("")
}

func TestAPoolsCheckIsNewWithAnotherPathHostOrTimeout(t *testing.T) {
	s := newServingStory(t)
	changePool := func(change func(*autoscaling.BalancerRef)) {
		s.Advance(time.Hour)
		s.MustDo(func(tx *fsm.Tx) error {
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, control.GroupName{Namespace: "default", ID: "web"},
				func(g *autoscaling.GroupSpec) {
					pool := autoscaling.BalancerRef{Provider: "edge", Pool: "web", Port: 80, Weight: 1}
					if len(g.Balancers) > 0 {
						pool = g.Balancers[0]
					}
					change(&pool)
					g.Balancers = []autoscaling.BalancerRef{pool}
				}))
			return err
		})
	}
	isDoubted := func() bool {
		doubts := Doubts(s.View().Reader, s.Group("web"), s.Group("web").Desired, s.Now, nil)
		return slices.ContainsFunc(doubts, func(d Doubt) bool { return d.Code == "UNPROVEN" })
	}
	for n, change := range []func(*autoscaling.BalancerRef){
		func(b *autoscaling.BalancerRef) { b.HealthPath = "/up" },
		func(b *autoscaling.BalancerRef) { b.Hostnames = []string{"shop.example.com"} },
		func(b *autoscaling.BalancerRef) { b.HealthTimeout = time.Second },
	} {
		if changePool(change); !isDoubted() {
			t.Errorf("change %d leaves no doubt", n)
		}
	}
	if changePool(func(b *autoscaling.BalancerRef) { b.Hostnames = []string{"shop.example.com", "example.com"} }); isDoubted() {
		t.Error("a second host name is not checked, and leaves a doubt")
	}
}
