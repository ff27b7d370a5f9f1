package alerting_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
)

const (
	target   = autoscaling.UID("target")
	interval = 10 * time.Second
	h1       = "hosts/sim/h1"
)

// world has a target, and a leader that checks every 10 s for the findings that the test sets.
type world struct {
	*controltest.World
	t           *testing.T
	found       []explain.Finding
	observed    []explain.Finding
	leaderSince autoscaling.Time
	blindFor    time.Duration // how long a new leader lacks the observed findings

	alerts []*autoscaling.Alert
	times  []time.Duration // of the alerts, since the start
	taken  int
}

func newWorld(t *testing.T, least autoscaling.FindingSeverity) *world {
	w := &world{World: controltest.New(), t: t, leaderSince: controltest.Start.Add(-time.Hour)}
	w.Write(func(tx *fsm.Tx) {
		tx.PutNotificationTarget(&autoscaling.NotificationTarget{
			Meta: autoscaling.Meta{UID: target, Namespace: "default", ID: "ops"}, Findings: least, AllNamespaces: true,
		})
	})
	return w
}

func (w *world) edit(change func(*autoscaling.NotificationTarget)) {
	w.Write(func(tx *fsm.Tx) {
		t := *tx.NotificationTarget(target)
		change(&t)
		tx.PutNotificationTarget(&t)
	})
}

// run checks for so long, and takes the alerts out of the outbox.
func (w *world) run(d time.Duration) {
	for range d / interval {
		found := alerting.Findings{Stored: w.found}
		if w.Now.Sub(w.leaderSince) >= w.blindFor {
			found.Observed = w.observed
		}
		w.Write(func(tx *fsm.Tx) {
			scope := alerting.ScopeOf(tx.NotificationTarget(target))
			alerting.Apply(tx, target, alerting.NewCheck(tx.Reader, scope, found, w.Now, w.leaderSince))
		})
		for d := range w.View().Deliveries(target) {
			w.alerts = append(w.alerts, d.Alert)
			w.times = append(w.times, w.Now.Sub(controltest.Start))
			w.Write(func(tx *fsm.Tx) { tx.DeleteDelivery(target, d.ID) })
		}
		w.Advance(interval)
	}
}

// expect compares the alerts since its last call. Each is its time and its kinds: +began, =lasting, -ended.
func (w *world) expect(want ...string) {
	w.t.Helper()
	var got []string
	for ; w.taken < len(w.alerts); w.taken++ {
		a := w.alerts[w.taken]
		words := slices.Concat([]string{w.times[w.taken].String()}, kinds("+", a.Began), kinds("=", a.Lasting), kinds("-", a.Ended))
		got = append(got, strings.Join(words, " "))
	}
	if !slices.Equal(got, want) {
		w.t.Fatalf("got  %q\nwant %q", got, want)
	}
}

func kinds(sign string, findings []autoscaling.AlertFinding) (words []string) {
	for _, f := range findings {
		words = append(words, sign+f.Kind)
	}
	return words
}

func (w *world) last() *autoscaling.Alert { return w.alerts[len(w.alerts)-1] }

func (w *world) add(findings ...explain.Finding) { w.found = append(w.found, findings...) }

func (w *world) remove(kind string) {
	w.found = slices.DeleteFunc(w.found, func(f explain.Finding) bool { return f.Kind == kind })
}

func finding(severity explain.Severity, kind, resource string) explain.Finding {
	f := explain.Finding{Severity: severity, Kind: kind, Resource: resource, Problem: fmt.Sprintf("%s has %s.", resource, kind)}
	if segments := strings.Split(resource, "/"); len(segments) >= 4 && segments[2] == "groups" {
		f.Group = strings.Join(segments[:4], "/")
	}
	return f
}

func ofGroup(severity explain.Severity, kind, group string) explain.Finding {
	return finding(severity, kind, autoscaling.GroupResource("default", group))
}

// addHost adds the host h1 with the node n1 and an instance of the group web, and the group other elsewhere.
func (w *world) addHost() {
	w.createGroup("other")
	w.Write(func(tx *fsm.Tx) {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Added: autoscaling.AddedHost{Address: "10.0.0.11"}})
		tx.PutNode(&autoscaling.Node{ID: "n1", RaftAddress: "10.0.0.11:7000"})
	})
	w.createGroup("web")
}

// setSilent lets h1 stop responding, or respond again.
func (w *world) setSilent(isSilent bool) {
	w.remove(explain.KindHostSilent)
	w.Write(func(tx *fsm.Tx) {
		h := *tx.Host("sim", "h1")
		h.Respond(w.Now)
		if isSilent {
			h.UnreachableSince = w.Now
			w.add(finding(explain.Warning, explain.KindHostSilent, h1))
		}
		tx.PutHost(&h)
	})
}

// createGroup creates a group with one instance in service.
func (w *world) createGroup(id string) {
	meta := control.NewMeta{ID: id}
	spec := autoscaling.DefaultGroupSpec()
	spec.Min = 1
	spec.Max = 1
	spec.Configuration.ID = id
	w.MustDo(func(tx *fsm.Tx) error {
		_, _, refused := w.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: meta, Template: autoscaling.Template{Provider: "sim"},
		})
		_, err := w.Ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: meta, Spec: spec})
		return cmp.Or(refused, err)
	})
	w.Drive()
}
