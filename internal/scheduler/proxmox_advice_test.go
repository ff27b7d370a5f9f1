package scheduler

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/providers/proxmoxtest"
)

func TestProxmoxFailuresAreExplainedWithoutLogs(t *testing.T) {
	for _, isSingleUse := range []bool{false, true} {
		onProxmox(t, func(t *testing.T, f *pveFixture) {
			f.With(func(c *pveCluster) {
				c.OnBoot = func(v *proxmoxtest.VM) {
					time.AfterFunc(10*time.Second, func() { f.With(func(*pveCluster) { v.PowerOff() }) })
				}
			})
			g := f.group("web", 1, func(s *autoscaling.GroupSpec) {
				s.SingleUse = isSingleUse
				s.MaxInstanceLifetime = 24 * time.Hour
				s.MinUptime = new(30 * time.Second)
			})
			time.Sleep(5 * time.Minute)
			v := f.View()
			found := fmt.Sprint(explain.GroupFindings(v.Reader, v.Group(g), f.Now()))
			if strings.Contains(found, "instance logs") || !strings.Contains(found, "asctl activity list web") {
				t.Errorf("single use %t: %s", isSingleUse, found)
			}
		})
	}
}

func TestProxmoxDeletionThatIsOverdueNamesItsRemedy(t *testing.T) {
	onProxmox(t, func(t *testing.T, f *pveFixture) {
		g := f.group("web", 2, nil)
		f.serves(g, 2)
		f.With(func(c *pveCluster) { c.Denied = "Datastore.Allocate" })
		f.setDesired("web", 1)
		time.Sleep(8 * time.Minute)
		v := f.View()
		found := fmt.Sprint(explain.GroupFindings(v.Reader, v.Group(g), f.Now()))
		if !strings.Contains(found, explain.KindInstanceOverdue) || !strings.Contains(found, "pveum") {
			t.Error(found)
		}
	})
}
