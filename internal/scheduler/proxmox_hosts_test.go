package scheduler

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/proxmoxtest"
	"github.com/asctl/as/test/tier"
)

func withProxmoxHosts(t *testing.T, name string, test func(*testing.T, *elastic, *pveFixture)) {
	t.Setenv("FAKE_TOKEN", proxmoxtest.Token)
	testElastic(t, name, func(t *testing.T, e *elastic) {
		e.must(func(tx *fsm.Tx) error {
			name := control.ConfigurationName{Namespace: "default", ID: "sim"}
			_, _, err := e.ops.UpdateConfiguration(tx, controltest.EditConfiguration(tx.Reader, name, usePVETemplate))
			return err
		})
		f := newPVE(e.fixture)
		f.With(func(c *pveCluster) { c.Authority = e.View().ProviderStore("sim").Store })
		f.failOver()
		test(t, e, f)
	})
}

func TestProxmoxMachinesJoinAsHosts(t *testing.T) {
	tier.Long(t)
	withProxmoxHosts(t, "out and in", func(_ *testing.T, e *elastic, f *pveFixture) {
		e.scale(3)
		e.scale(1)
		f.eventually(time.Minute, "nothing is left", f.isEmpty)
	})
}

func TestProxmoxErrorsOfAHostGroupHaveTheirRemedy(t *testing.T) {
	tier.Long(t)
	for remedy, fault := range map[string]func(*pveCluster){
		"has not expired":        func(c *pveCluster) { c.Token = "another" },
		"pveum acl modify":       func(c *pveCluster) { c.Denied = "VM.Clone" },
		"create template":        func(c *pveCluster) { clear(c.VMs) },
		"space in storage disks": func(c *pveCluster) { c.Full = proxmoxtest.Disks },
		"qm unlock":              func(c *pveCluster) { c.KillsClones = true },
	} {
		withProxmoxHosts(t, remedy, func(t *testing.T, e *elastic, f *pveFixture) {
			f.With(fault)
			e.setDesired("web", 2)
			time.Sleep(8 * time.Minute)
			v := f.View()
			for _, g := range []*autoscaling.Group{v.Group(e.hosts), v.Group(e.g)} {
				x := explain.Group(v.Reader, g, f.Now())
				x.AddFindings(g, explain.GroupFindings(v.Reader, g, f.Now()))
				refersToHosts := g.HostGroup == nil && strings.Contains(x.Advice, "asctl explain group hosts")
				if !refersToHosts && !strings.Contains(x.Advice+x.Command, remedy) {
					t.Errorf("%s: %s %s %s", g.ID, x.Overview, x.Advice, x.Command)
				}
			}
		})
	}
}

func TestProxmoxHostWithOverwrittenNotesStaysWhileItRuns(t *testing.T) {
	tier.Long(t)
	overwrite := func(e *elastic, f *pveFixture) (v *proxmoxtest.VM, notes string) {
		e.scale(2)
		f.With(func(c *pveCluster) {
			v = c.Machines()[0]
			notes = v.Config["description"]
			v.Config["description"] = "a Docker host"
			v.Config["name"] = "docker-1"
		})
		f.failOver()
		time.Sleep(5 * time.Minute)
		return v, notes
	}
	withProxmoxHosts(t, "put back", func(t *testing.T, e *elastic, f *pveFixture) {
		v, notes := overwrite(e, f)
		problems := f.cloud.(providers.ProblemReporter).Problems
		found := fmt.Sprint(explain.PlatformFindings(f.View().Reader, map[string][]string{"sim": problems()}))
		if !strings.Contains(found, "that line back") {
			t.Errorf("findings: %s", found)
		}
		f.With(func(*pveCluster) { v.Config["description"] = notes })
		time.Sleep(5 * time.Minute)
		if f.launched(e.hosts) != 1 || f.launched(e.g) != 2 || len(problems()) > 0 {
			t.Errorf("problems %v\n%s", problems(), f.dump())
		}
	})
	withProxmoxHosts(t, "powered off", func(_ *testing.T, e *elastic, f *pveFixture) {
		v, _ := overwrite(e, f)
		f.With(func(*pveCluster) { v.PowerOff() })
		f.eventually(5*time.Minute, "it is replaced", func() bool { return f.launched(e.hosts) == 2 })
	})
}
