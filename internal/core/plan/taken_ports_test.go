package plan_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestAPortIsNotGivenAwayWhileARelayMayLeadThere(t *testing.T) {
	tier.Long(t)
	for name, c := range map[string]struct {
		script, group, want string
	}{
		"its instance seems to run":   {"0s", "other/app on=h0", "[32768]"},
		"no silence is noticed yet":   {"default/db n=0; 1m", "other/app on=h0", "[32768]"},
		"a host is silent":            {"silence h1; reboot h0; 1h", "other/app on=h0", "[32768]"},
		"under another leader":        {"silence h1; default/db n=0; 20m; lead; 20m", "other/app on=h0", "[32768]"},
		"its group is deleted":        {"silence h1; default/db delete; 1h", "other/app on=h0", "[32768]"},
		"the host is back":            {"silence h1; default/db n=0; 1h; heal", "other/app on=h0", "[]"},
		"the host is fenced":          {"silence h1; default/db n=0; 1h; fence h1", "other/app on=h0", "[]"},
		"it ended before the silence": {"default/db n=0; 1h; silence h1", "other/app on=h0", "[]"},
		"the same namespace":          {"silence h1", "default/app on=h0", "[]"},
		"another host":                {"silence h1", "other/app on=h3", "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newVolumeWorld(t, 1, map[string]int{})
			w.play("label h0 h0; label h3 h3; default/named n=0; default/db on=h0; 1m")
			for _, m := range w.cloud.machines {
				m.Endpoints = []providers.PortEndpoint{{Port: 5432, Address: "10.0.0.1:32768"}}
			}
			w.play("1m;" + c.script + ";" + c.group)
			var launch *autoscaling.Instance
			for _, g := range w.groups() {
				if g.ID == "app" {
					launch = slices.Collect(w.view().Instances(g.UID))[0]
				}
			}
			w.do("names and addresses", func(tx *fsm.Tx) error {
				h := *tx.Host("sim", launch.Host)
				h.SharedAddress = true
				tx.PutHost(&h)
				g := *tx.GroupByID("default", "named")
				g.ServiceNames = []string{"named"}
				tx.PutGroup(&g)
				return nil
			})
			if got := fmt.Sprint(assess.TakenPorts(w.view().Reader, launch)); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}
