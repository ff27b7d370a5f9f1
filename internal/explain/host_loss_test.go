package explain

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// deadHost is a site whose only instance is on the silent host h1.
type deadHost struct {
	group  func(*autoscaling.Group)
	host   func(*autoscaling.Host)
	volume bool
	isNode bool
}

func (d deadHost) site(t *testing.T) *story {
	s := newSite(t)
	s.want(1)
	s.Drive()
	s.Write(func(tx *fsm.Tx) {
		g := *s.Group("web")
		h := autoscaling.Host{Provider: "sim", ID: "h1", Store: "s", UnreachableSince: tx.Now(), Problem: "no route"}
		if d.group != nil {
			d.group(&g)
		}
		if d.host != nil {
			d.host(&h)
		}
		if d.volume {
			g.Exclusive = true
			g.KeepUnknown = true
			g.Max = 1
			v := *assess.ConfigurationOf(tx.Reader, &g)
			v.Template.ProviderConfig = []byte(`{"volumes": ["db:/data"]}`)
			tx.PutConfigurationVersion(&v)
			tx.PutVolumeHome(&autoscaling.VolumeHome{Provider: "sim", Name: "db", Host: "h1", Store: "s", Group: g.UID})
		}
		if d.isNode {
			h.Added = autoscaling.AddedHost{Address: "10.0.0.11", SSHAddress: "10.0.0.11:22"}
		}
		tx.PutNode(&autoscaling.Node{ID: "h1", RaftAddress: "10.0.0.11:7000"})
		tx.PutGroup(&g)
		tx.PutHost(&h)
		i := *s.nth(1)
		i.Host = "h1"
		tx.PutInstance(&i)
	})
	return s
}

func TestAllAdviceAboutADeadHostAgrees(t *testing.T) {
	const replace = "asctl cluster replace-host h1 root@NEW"
	presumed := func(h *autoscaling.Host) { h.PresumeLost(h.UnreachableSince) }
	fenced := func(h *autoscaling.Host) { h.Fence(h.UnreachableSince) }
	reached := func(h *autoscaling.Host) { h.Doubt = note.NodeReachesHost("h2") }
	maxOne := func(g *autoscaling.Group) { g.Max = 1 }
	for name, c := range map[string]struct {
		deadHost
		severity Severity
		command  string
		words    string // in the finding and in the explanation
	}{
		"a worker":          {deadHost{}, Warning, "asctl host describe sim/h1", "host-lost-after"},
		"a worker's node":   {deadHost{isNode: true}, Warning, replace, "if it is gone"},
		"a group of one":    {deadHost{group: maxOne, host: presumed}, Error, "asctl host lost sim/h1", "max_size 1"},
		"a volume":          {deadHost{volume: true}, Error, "asctl host lost sim/h1 --fenced", "volume db"},
		"a fenced volume":   {deadHost{volume: true, host: fenced}, Error, "asctl group release-volume web", "volume db"},
		"a volume's node":   {deadHost{volume: true, isNode: true}, Error, replace, "--release-volumes"},
		"a host that lives": {deadHost{host: reached, isNode: true}, Error, "asctl host describe sim/h1", "node h2 reaches"},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.site(t)
			r := s.View().Reader
			host := silentHost(r, r.Host("sim", "h1")).inSentences()
			if host.Severity != c.severity || host.Command != c.command || !strings.Contains(host.Next+host.Advice, c.words) {
				t.Errorf("doctor: %+v", host)
			}
			down := NodeCondition{Node: "h1", Condition: autoscaling.Condition{Type: "NODE_UNREACHABLE"}}
			node := AdviseOnDeadNodes(r, ClusterFindings([]NodeCondition{down}))[0]
			if node.Command != host.Command || node.Advice != host.Advice {
				t.Errorf("the node: %+v", node)
			}
			e := s.overview()
			if !strings.HasPrefix(e.Overview[0], "Host h1 does not respond") || e.Command != c.command {
				t.Errorf("the overview:\n%s", overviewText(e))
			}
			all := text(e)
			if !strings.Contains(all, c.words) || !strings.Contains(all, c.command) {
				t.Errorf("the statements:\n%s", all)
			}
			if !r.Host("sim", "h1").Fenced && strings.Contains(all, "has its desired capacity") {
				t.Errorf("all seems well:\n%s", all)
			}
			t.Logf("%s\n%s", overviewText(e), findingsText([]Finding{host, node}))
		})
	}
}
