package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

var dbGroup = control.GroupName{Namespace: "default", ID: "db"}

func (s *saving) running() int {
	return s.cloud.writers(s.t.Context(), "h1") + s.cloud.writers(s.t.Context(), "h2")
}

func (s *saving) instance() *autoscaling.Instance { return s.instances(s.g)[0] }

func (s *saving) editGroup(edit func(*autoscaling.GroupSpec)) {
	s.must(func(tx *fsm.Tx) error {
		_, err := s.ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, dbGroup, edit))
		return err
	})
}

func (s *saving) awaitStop() {
	s.eventually(time.Minute, "it is stopped", func() bool { return s.instance().Step == autoscaling.StepBackup })
}

func (s *saving) deploy() { s.editApp(func(t *autoscaling.Template) { t.Image += "+" }) }

func (s *saving) restoreData() { s.restore(control.RestoreVolumesRequest{VolumeRequest: dataVolume}) }

func (s *saving) crash() { kill(s.t, s.cloud.Cloud, s.instance().ID) }

func (s *saving) restartEngine() {
	if s.running() > 0 {
		s.crash()
	}
	s.cloud.Outage(true)
	time.Sleep(20 * time.Second)
	s.cloud.Outage(false)
}

func TestAServiceRunsAgainAndNeverTwiceWheneverItsStopIsInterrupted(t *testing.T) {
	tier.Long(t)
	for name, accident := range map[string]func(*saving){"leader": (*saving).failOver, "engine": (*saving).restartEngine} {
		steps := map[autoscaling.Step]bool{}
		for after := 3250 * time.Millisecond; after < 13*time.Second; after += 500 * time.Millisecond {
			withSaving(t, asItIs, func(t *testing.T, s *saving) {
				was := s.instance()
				s.backUp()
				time.Sleep(after)
				steps[s.instance().Step] = true
				mayBeReplaced := name == "engine" && s.running() > 0
				accident(s)
				s.eventually(2*time.Minute, "it serves", func() bool {
					if s.running() > 1 {
						t.Fatalf("%s after %s: it runs twice", name, after)
					}
					return s.running() == 1 && s.View().Counts(s.g).Jobs == 0 && s.idle(s.g)
				})
				time.Sleep(30 * time.Second) // for late listings
				good, _ := s.cloud.backups()
				isLost := s.instance().ID != was.ID && !mayBeReplaced
				if isLost || slices.Contains(good, "torn") {
					t.Errorf("%s after %s: the backups are %v\n%s", name, after, good, s.dump())
				}
			})
		}
		if !steps[autoscaling.StepPark] || !steps[autoscaling.StepBackup] || !steps[autoscaling.StepStart] {
			t.Errorf("%s: only the steps %v were hit", name, steps)
		}
	}
}

func TestAStopKeepsTheInstanceIfItCan(t *testing.T) {
	for want, prepare := range map[string]func(*savingCloud){
		"SUCCEEDED [rows], kept true, stopped true, retries 0":  asItIs,
		"SUCCEEDED [], kept true, stopped true, retries 0":      func(c *savingCloud) { c.volumes["h1"] = savedVolume{} },
		"SUCCEEDED [rows], kept false, stopped true, retries 0": func(c *savingCloud) { c.refusesResume = true },
		"FAILED [], kept true, stopped true, retries 0":         func(c *savingCloud) { c.refusesPark = true },
		"FAILED [], kept true, stopped false, retries 1":        func(c *savingCloud) { c.isBroken = true },
	} {
		withSaving(t, prepare, func(t *testing.T, s *saving) {
			was := s.instance()
			id := s.backUp()
			key := s.View().Instance(s.g, id).Job.Backup.Keys[0]
			s.served(time.Minute)
			job := s.View().Instance(s.g, id).Job
			good, _ := s.cloud.backups()
			got := fmt.Sprintf("%s %v, kept %t, stopped %t, retries %d",
				job.Result, good, s.instance().ID == was.ID, job.Backup.HasStopped, s.View().BackupRecord(key).Retries)
			if got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestAnOutdatedInstanceIsDrainedForItsStopAndComesBack(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.editGroup(func(g *autoscaling.GroupSpec) {
			withPoolAndList(g)
			g.Balancers[0].Port = 8080
			g.Rollout = nil
		})
		s.deploy()
		time.Sleep(10 * time.Second)
		was := s.instance()
		s.backUp()
		s.eventually(time.Minute, "it is being stopped", func() bool { return s.instance().Step == autoscaling.StepPark })
		if assess.IsBehindBalancer(s.instance()) {
			t.Error("it is stopped in its pool")
		}
		s.served(time.Minute)
		i := s.instance()
		if i.ID != was.ID || !slices.Equal(i.Balancers, was.Balancers) || !slices.Equal(i.AccessLists, was.AccessLists) {
			t.Errorf("%+v has come back as %+v", was, i)
		}
	})
}

func TestAStoppedInstanceIsRemovedWithoutAStart(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*saving)
		want   string // the versions of later instances, relative to its own
	}{
		"deploy":  {(*saving).deploy, "[1]"},
		"restore": {(*saving).restoreData, "[0]"},
		"size 0":  {func(s *saving) { s.setDesired("db", 0) }, "[]"},
		"deletion": {func(s *saving) {
			s.must(func(tx *fsm.Tx) error {
				_, err := s.ops.DeleteGroup(tx, control.DeleteGroupRequest{Name: dbGroup, Force: true})
				return err
			})
		}, "[]"},
	} {
		withSaving(t, asItIs, func(t *testing.T, s *saving) {
			s.backUp()
			s.served(time.Minute)
			s.cloud.locked(func() { s.cloud.hangsCold = true })
			s.backUp()
			s.awaitStop()
			was := s.instance()
			test.change(s)
			s.eventually(time.Minute, "it is gone", func() bool {
				i := s.View().Instance(s.g, was.ID)
				if i.Step == autoscaling.StepStart {
					t.Fatalf("%s: it is started", name)
				}
				return i.State.Final()
			})
			time.Sleep(time.Minute)
			var versions []int32
			for _, i := range slices.AppendSeq(s.instances(s.g), s.View().FinalInstances(s.g)) {
				if i.ID != was.ID {
					versions = append(versions, i.Version-was.Version)
				}
			}
			if fmt.Sprint(versions) != test.want || s.running() != len(versions) {
				t.Errorf("%s: the later versions are %v\n%s", name, versions, s.dump())
			}
		})
	}
}

// addRival creates a group in the namespace that wants more instances than it can get, and returns what makes it look again.
func (s *saving) addRival(namespace string) (uid autoscaling.UID, retry func()) {
	s.must(func(tx *fsm.Tx) error {
		n := *cmp.Or(tx.Namespace(namespace), &autoscaling.Namespace{Meta: autoscaling.Meta{UID: "n", ID: namespace}})
		if namespace == "default" {
			n.Quotas = []autoscaling.Quota{{Name: autoscaling.QuotaInstances, Limit: 1}}
		}
		tx.PutNamespace(&n)
		meta := control.NewMeta{ID: "rival"}
		_, _, err := s.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: namespace, NewMeta: meta, Template: autoscaling.Template{Provider: "sim", MemoryMiB: 1000},
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Min = 2
		spec.Max = 2
		spec.Desired = 2
		spec.Configuration.ID = meta.ID
		_, err = s.ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: namespace, NewMeta: meta, Spec: spec})
		return err
	})
	uid = s.View().GroupByID(namespace, "rival").UID
	return uid, func() {
		s.must(func(tx *fsm.Tx) error {
			lifecycle.PutGroup(tx, tx.Group(uid))
			return nil
		})
	}
}

func TestAnExclusiveGroupKeepsItsPlaceAndItsHostname(t *testing.T) {
	tier.Long(t)
	for _, namespace := range []string{"other", "default"} { // the first competes for the host, the second for the quota
		withSaving(t, asItIs, func(t *testing.T, s *saving) {
			hostname := s.View().VolumeHome("sim", "data").Hostnames.Of("db")
			rival, retry := s.addRival(namespace)
			time.Sleep(10 * time.Second)
			rivals := s.View().Counts(rival).Live
			for n, gap := range []func(){func() { s.backUp() }, s.restoreData, s.crash, s.deploy} {
				gap()
				for range 150 {
					time.Sleep(200 * time.Millisecond)
					retry()
					synctest.Wait()
					if isPlanned := n < 2; isPlanned && s.isReportedDown() {
						t.Fatalf("gap %d is an error\n%s", n, s.dump())
					}
				}
				s.served(time.Minute)
				if got := s.View().VolumeHome("sim", "data").Hostnames.Of("db"); got != hostname || got == "" {
					t.Errorf("after gap %d, the host name is %q, want %q", n, got, hostname)
				}
			}
			s.setDesired("db", 0)
			s.eventually(time.Minute, "the rival has the place", func() bool { return s.View().Counts(rival).Live > rivals })
		})
	}
}

func (s *saving) isReportedDown() bool {
	return slices.ContainsFunc(explain.Findings(s.View().Reader, "", s.Now()), func(f explain.Finding) bool {
		return f.Group == autoscaling.GroupResource("default", "db") && f.Severity > explain.Notice
	})
}

func TestASuccessorGetsTheHostnameOfAMachineFromBeforeTheUpgrade(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		want := fmt.Sprintf("%.12s", s.instance().MachineID)
		s.must(func(tx *fsm.Tx) error {
			for _, home := range slices.Collect(tx.VolumeHomes()) {
				old := *home
				old.Hostnames = ""
				tx.PutVolumeHome(&old)
			}
			return nil
		})
		for _, replace := range []func(){s.crash, s.deploy} {
			replace()
			time.Sleep(time.Minute)
			s.cloud.locked(func() {
				if s.cloud.hostname != want {
					t.Errorf("the successor has the host name %q, want %q", s.cloud.hostname, want)
				}
			})
		}
	})
}

func (s *saving) wantHostname(want string) {
	s.cloud.locked(func() {
		if s.cloud.hostname != want {
			s.t.Errorf("the machine has the host name %q, want %q", s.cloud.hostname, want)
		}
	})
}

func TestANewClusterTakesTheHostnameFromTheEngine(t *testing.T) {
	own := providers.VolumeHostname{Group: autoscaling.GroupResource("default", "db"), Name: "own"}
	other := providers.VolumeHostname{Group: autoscaling.GroupResource("default", "queue"), Name: "other"}
	for want, listed := range map[string][]providers.VolumeHostname{"own": {other, own}, "other": {other}} {
		withSaving(t, func(c *savingCloud) { c.hostnames = listed }, func(_ *testing.T, s *saving) { s.wantHostname(want) })
	}
}

// A state that a new cluster has taken over knows no volume that came after its snapshot.
func TestAVolumeThatTheStateHasForgottenKeepsItsHostname(t *testing.T) {
	db := autoscaling.GroupResource("default", "db")
	named := providers.Volume{Name: "later", Hostnames: []providers.VolumeHostname{{Group: db, Name: "written"}}}
	withSaving(t, asItIs, func(_ *testing.T, s *saving) {
		s.cloud.locked(func() { s.cloud.beside = []providers.Volume{named} })
		s.editApp(func(t *autoscaling.Template) { t.ProviderConfig = []byte(`{"volumes":["later:/data"]}`) })
		time.Sleep(time.Minute)
		s.wantHostname("written")
	})
}

func TestAHostnameThatIsNoLongerConfiguredStays(t *testing.T) {
	withSaving(t, asItIs, func(_ *testing.T, s *saving) {
		for _, name := range []string{s.View().VolumeHome("sim", "data").Hostnames.Of("db"), "second"} {
			s.editApp(func(t *autoscaling.Template) {
				t.ProviderConfig = fmt.Appendf(nil, `{"volumes":["data:/data"],"hostname":%q}`, name)
			})
			time.Sleep(time.Minute)
		}
		s.editApp(mountData)
		time.Sleep(time.Minute)
		s.wantHostname("second")
	})
}

func TestAServiceRunsAgainAfterARestoreOfTheStateAroundItsStop(t *testing.T) {
	tier.Long(t)
	moments := []time.Duration{0, 4250 * time.Millisecond, 7250 * time.Millisecond, 9250 * time.Millisecond, time.Minute}
	for n, savedAt := range moments {
		for _, restoredAt := range moments[n:] {
			withSaving(t, asItIs, func(t *testing.T, s *saving) {
				s.backUp()
				time.Sleep(savedAt)
				saved := s.View()
				time.Sleep(restoredAt - savedAt)
				s.replace(upkeep.Restore(saved))
				s.replace(upkeep.ConfirmRestore(true, s.scheduler.ListHeld(t.Context(), s.View())))
				s.lead()
				time.Sleep(time.Minute)
				good, _ := s.cloud.backups()
				if s.served(time.Second) != "rows" || s.running() != 1 || slices.Contains(good, "torn") {
					t.Errorf("saved after %s, restored after %s: the backups are %v\n%s", savedAt, restoredAt, good, s.dump())
				}
			})
		}
	}
}

func TestABackupEndsIfItsGroupIsNoLongerExclusive(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		id := s.backUp()
		s.eventually(time.Minute, "it is being stopped", func() bool { return s.instance().Step == autoscaling.StepPark })
		s.editGroup(func(g *autoscaling.GroupSpec) { g.Exclusive = false })
		s.served(time.Minute)
		if job := s.View().Instance(s.g, id).Job; job.Result != autoscaling.JobFailed {
			t.Errorf("the job is %+v, want a failed one", job)
		}
	})
}

func TestAStopAcceptsOnlyTheSizeOfTheNamedVolume(t *testing.T) {
	withSaving(t, asItIs, func(t *testing.T, s *saving) {
		s.cloud.locked(func() { s.cloud.beside = []providers.Volume{{Name: "uploads"}} })
		s.editApp(func(t *autoscaling.Template) {
			t.ProviderConfig = []byte(`{"volumes":["data:/data","uploads:/uploads"]}`)
		})
		time.Sleep(time.Minute)
		s.eventually(15*time.Minute, "it is deployed", func() bool { return !s.View().Group(s.g).Refresh.Runs() })
		s.backUp()
		time.Sleep(time.Minute)
		s.cloud.locked(func() { s.cloud.volumes["h1"] = savedVolume{content: "r"} })
		s.must(func(tx *fsm.Tx) error {
			_, err := s.ops.BackUpVolume(tx, control.BackUpVolumeRequest{VolumeRequest: dataVolume, Accept: true})
			return err
		})
		time.Sleep(time.Minute)
		catalog, _ := s.scheduler.Repository().List(t.Context())
		shrank := map[string][]bool{}
		for _, backup := range catalog.In("default") {
			shrank[backup.Volume] = append(shrank[backup.Volume], backup.Shrank)
		}
		if fmt.Sprint(shrank) != "map[data:[false false] uploads:[false true]]" {
			t.Errorf("the backups have shrunk as %v", shrank)
		}
	})
}
