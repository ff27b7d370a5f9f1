package control_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/control/controltest/story"
	"github.com/asctl/as/internal/fsm"
)

func withServiceNames(names ...string) func(*autoscaling.GroupSpec) {
	return func(g *autoscaling.GroupSpec) { g.ServiceNames = names }
}

func (s sleepy) createNamed(id string, names ...string) error {
	return s.Do(func(tx *fsm.Tx) error {
		spec := autoscaling.DefaultGroupSpec()
		spec.Max = 1
		spec.ServiceNames = names
		_, err := s.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: id}, Spec: spec})
		return err
	})
}

func newNamed() sleepy {
	return sleepy{story.After("configuration web ports=80; group web min=0 max=5 configuration=web pools=edge/web")}
}

func TestServiceNamesAreThoseOfDockersDNS(t *testing.T) {
	s := newNamed()
	for names, want := range map[string]string{
		"db My_DB.shop _a 2048 a-": "",
		"db DB":                    "service_names",
		"LocalHost":                "is reserved",
		"a.localhost":              "is reserved",
		"as.internal":              "is reserved",
		"host.docker.internal":     "is reserved",
		"has.internal":             "",
		"10.0.0.1":                 "is an IP address",
		"::1":                      "is an IP address",
		"db.":                      "must have only",
		"-db":                      "must have only",
		"db:5432":                  "must have only",
		"dä":                       "must have only",
		strings.Repeat("a", 64):    "must have only",
	} {
		wantRefusal(t, s.edit(withServiceNames(strings.Fields(names)...)), want)
	}
}

func TestServiceNameBelongsToOneGroup(t *testing.T) {
	s := newNamed()
	wantRefusal(t, s.edit(withServiceNames("db")), "")
	wantRefusal(t, s.createNamed("other", "DB"), "DB is a name of group web")
	wantRefusal(t, s.edit(withServiceNames("Db", "www")), "")
	wantRefusal(t, s.edit(withServiceNames("www")), "")
	wantRefusal(t, s.createNamed("other", "DB"), "")
	for n := range autoscaling.MaxNamespaceNames - 2 {
		wantRefusal(t, s.createNamed(fmt.Sprint("g", n), fmt.Sprint("g", n)), "")
	}
	wantRefusal(t, s.edit(withServiceNames("www", "more")), "would have 101 service names")
	wantRefusal(t, s.edit(withServiceNames("instead")), "")
}

func TestServiceNamesExcludeSleepInEitherOrder(t *testing.T) {
	s := newNamed()
	wantRefusal(t, s.edit(sleepsAfterAMinute), "")
	wantRefusal(t, s.edit(withServiceNames("db")), "does not wake")
	s = newNamed()
	wantRefusal(t, s.edit(withServiceNames("db")), "")
	wantRefusal(t, s.edit(sleepsAfterAMinute), "does not wake")
}

func TestServiceNamesNeedAProviderThatKeepsThem(t *testing.T) {
	s := newNamed()
	s.Platform.Compute["vms"] = nil
	toMachines := func() error {
		return s.Do(func(tx *fsm.Tx) error {
			name := control.ConfigurationName{Namespace: "default", ID: "web"}
			edit := func(t *autoscaling.Template) { t.Provider = "vms" }
			_, _, err := s.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
			return err
		})
	}
	wantRefusal(t, s.edit(withServiceNames("db")), "")
	wantRefusal(t, toMachines(), "need a provider of type docker")
	wantRefusal(t, s.edit(withServiceNames()), "")
	wantRefusal(t, toMachines(), "")
	wantRefusal(t, s.edit(withServiceNames("db")), "need a provider of type docker")
}

func TestGrantForAGroupAddsOnlyItsID(t *testing.T) {
	s := newNamed()
	wantRefusal(t, s.edit(withServiceNames("api.example.com")), "")
	limited := func(names ...string) error {
		return s.Do(func(tx *fsm.Tx) error {
			tx.LimitedToGroups = true
			name := control.GroupName{Namespace: "default", ID: "web"}
			_, err := s.Ops.UpdateGroup(tx, controltest.EditGroup(tx.Reader, name, withServiceNames(names...)))
			return err
		})
	}
	wantRefusal(t, limited("api.example.com", "WEB"), "")
	wantRefusal(t, limited("pay.example.com"), "PERMISSION_DENIED")
	wantRefusal(t, limited("db"), "PERMISSION_DENIED")
	wantRefusal(t, limited(), "")
}

func TestGrantForAGroupSetsNoHostname(t *testing.T) {
	s := newNamed()
	s.Ops.Ownership.Volumes = map[string]func([]byte) map[string]bool{"sim": autoscaling.Volumes}
	set := func(isLimited bool, config string) error {
		return s.Do(func(tx *fsm.Tx) error {
			tx.LimitedToGroups = isLimited
			name := control.ConfigurationName{Namespace: "default", ID: "web"}
			edit := func(t *autoscaling.Template) { t.ProviderConfig = []byte(config) }
			_, _, err := s.Ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, edit))
			return err
		})
	}
	wantRefusal(t, set(true, `{"hostname": "db"}`), "may not set the hostname db")
	wantRefusal(t, set(false, `{"hostname": "shop"}`), "")
	wantRefusal(t, set(true, `{"hostname": "shop", "init": true}`), "")
	wantRefusal(t, set(true, `{"HostName": "db"}`), "PERMISSION_DENIED")
}
