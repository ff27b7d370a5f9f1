package control_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

func addedHost(id, zone string) autoscaling.Host {
	address := "10.0.0." + id[1:]
	return autoscaling.Host{
		Provider: "sim", ID: id, Zone: zone, Store: id, Settings: &autoscaling.HostSettings{},
		Added: autoscaling.AddedHost{Address: address, SSHAddress: address + ":22", User: "u"},
	}
}

func creating(h autoscaling.Host) func(*fsm.Tx) error {
	return func(tx *fsm.Tx) error {
		_, err := control.Operations{}.CreateHost(tx, control.CreateHostRequest{Host: h, Replace: true})
		return err
	}
}

var firstHost = control.HostRequest{Name: control.HostName{Provider: "sim", ID: "h1"}}

func deleteFirstHost(tx *fsm.Tx) error {
	_, err := control.Operations{}.DeleteHost(tx, firstHost)
	return err
}

// withHosts runs six instances on h1, h2 and so on. Each word is a zone, with + for an added host.
func withHosts(words string) *story.Story {
	s := story.After("configuration web")
	s.Write(func(tx *fsm.Tx) { reports.RecordTakesHosts(tx, "sim", true) })
	for n, word := range strings.Fields(words) {
		zone, added := strings.CutPrefix(word, "+")
		h := addedHost(fmt.Sprint("h", n+1), zone)
		if !added {
			h.Added = autoscaling.AddedHost{}
		}
		s.Write(func(tx *fsm.Tx) { tx.PutHost(&h) })
	}
	s.Exec("group web max=9 desired=6 configuration=web")
	s.Drive()
	return s
}

func TestAGroupWithoutZonesUsesEveryAddedHost(t *testing.T) {
	for hosts, want := range map[string]string{
		"": "default", "+ + +": "default", "a b +": "a b", "a +": "a", "default +b": "b default", "+ + +a": "a default",
		"a b +default": "a b default", "+a +b": "a b",
	} {
		s := withHosts(hosts)
		v, g := s.View(), s.Group("web")
		var zones []string
		for _, z := range assess.WithZones(v.Reader, g).Zones {
			zones = append(zones, z.Name)
		}
		if got := strings.Join(zones, " "); got != want {
			t.Errorf("%q: zones %q, want %q", hosts, got, want)
		}
		for h := range v.Hosts("") {
			if taken, _ := v.HostUse("", "sim", h.ID); int(taken.Instances) != 6/len(strings.Fields(hosts)) {
				t.Errorf("%q: %s has %d instances", hosts, h.ID, taken.Instances)
			}
		}
		if full := admission.NextStart(v.Reader, g, s.Now).Obstacle().Note(); (full != "") != (hosts == "") {
			t.Errorf("%q: capacity is described as %q", hosts, full)
		}
	}
}

func TestALateListingUndoesNoChangeOfAnAddedHost(t *testing.T) {
	s, old, renewed := withHosts(""), addedHost("h1", ""), addedHost("h1", "")
	renewed.Store = "new"
	for n, step := range []struct {
		change func(*fsm.Tx) error
		listed []autoscaling.Host
	}{{creating(old), nil}, {creating(renewed), []autoscaling.Host{old}}, {deleteFirstHost, []autoscaling.Host{old}}} {
		s.MustDo(step.change)
		if changed := reports.ChangedHosts(s.View().Reader, "sim", step.listed, s.Now); len(changed) > 0 {
			t.Errorf("step %d: %+v", n, changed)
		}
	}
}

func TestReplacingAHostEndsOnlyTheMachinesOfAnotherEngine(t *testing.T) {
	s, h := withHosts("+"), addedHost("h1", "")
	h.Added.HostKey = "new"
	if s.MustDo(creating(h)); s.InstanceNamed("i1").Stopped {
		t.Error("a new host key ended a machine")
	}
	namesake := addedHost("h2", "")
	namesake.ID = "h1"
	if err := s.Do(creating(namesake)); !strings.Contains(fmt.Sprint(err), "still runs instances") {
		t.Errorf("another machine with the same name: %v", err)
	}
	h.Store = "new"
	if s.MustDo(creating(h)); !s.InstanceNamed("i1").Stopped {
		t.Error("a machine of the old engine counts as running")
	}
}

func TestTheLastHostIsEmptiedForItsRemovalOnceItIsFenced(t *testing.T) {
	s, h := withHosts("+"), addedHost("h1", "")
	h.Store, h.Problem = "", "no route"
	s.Write(func(tx *fsm.Tx) { reports.RecordHosts(tx, "sim", []autoscaling.Host{h}) })
	if err := s.Do(deleteFirstHost); !strings.Contains(fmt.Sprint(err), "host lost sim/h1 --fenced") {
		t.Errorf("a silent host: %v", err)
	}
	s.MustDo(func(tx *fsm.Tx) error {
		_, err := control.Operations{}.LoseHost(tx, control.LoseHostRequest{HostRequest: firstHost, Fenced: true})
		return err
	})
	s.MustDo(deleteFirstHost)
	tally := upkeep.NewTally(s.View().Reader, s.Group("web"), s.Now)
	tally.Add(s.InstanceNamed("i1"))
	if due, _ := tally.Due(s.View().Reader, nil); due == nil {
		t.Error("its instances wait for replacements")
	}
}

func TestHostsOfTheFileAreRefused(t *testing.T) {
	s, create := withHosts("a"), creating(addedHost("h1", ""))
	for want, err := range map[string]error{
		"host forget": s.Do(deleteFirstHost), "nodes' files": s.Do(create),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}
