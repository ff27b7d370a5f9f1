// Package explaintest checks that explanations give the reasons of the decisions. Simulations call it at each pass.
package explaintest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
)

// Reasons checks groups. To keep simulations fast, it skips a group whose record and counts are as at its last check,
// and has an explanation worded once for each group or instance and kind of obstacle. The zero value is ready to use.
type Reasons struct {
	Always bool // skips nothing

	checked map[autoscaling.UID]groupState
	told    map[subject]bool
}

type groupState struct {
	group  *autoscaling.Group // records are immutable
	counts fsm.Counts
}

type subject struct {
	group    autoscaling.UID
	instance autoscaling.InstanceID
	kind     assess.ObstacleKind
}

// Check returns an error if the group is below its desired capacity, or keeps an unhealthy instance, and `explain` does
// not give the reason on which the decision acts.
func (c *Reasons) Check(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) error {
	if g.State != autoscaling.GroupActive && g.State != autoscaling.GroupPaused {
		return nil
	}
	counts := r.Counts(g.UID)
	if c.checked == nil {
		c.checked = map[autoscaling.UID]groupState{}
		c.told = map[subject]bool{}
	}
	state := groupState{g, counts}
	if c.checked[g.UID] == state && !c.Always {
		return nil
	}
	c.checked[g.UID] = state
	healthy := counts.Serving
	var unhealthy []*autoscaling.Instance
	if counts.Unhealthy > 0 {
		for i := range r.Instances(g.UID) {
			if i.State == autoscaling.InService && i.Health == autoscaling.HealthUnhealthy {
				unhealthy = append(unhealthy, i)
				healthy -= i.Capacity()
			}
		}
	}
	if healthy >= g.Desired {
		return c.checkKept(r, g, now, unhealthy)
	}
	return cmp.Or(c.checkShortage(r, g, now), c.checkKept(r, g, now, unhealthy))
}

func (c *Reasons) checkShortage(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) error {
	o := upkeep.WhyShort(r, g, now)
	if o.Note() == "" {
		return fmt.Errorf("group %s is below its desired capacity without a reason", g.ID)
	}
	if err := agreesWithConvergence(r, g, now, o); err != nil {
		return fmt.Errorf("group %s is short because %q, but %w", g.ID, o.Why.String(), err)
	}
	if !c.isNew(subject{group: g.UID, kind: o.Kind}) {
		return nil
	}
	return gives(explain.Group(r, g, now), o.Why)
}

// agreesWithConvergence compares the obstacle with what the pass is about to write, or has recorded.
func agreesWithConvergence(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, o *assess.Obstacle) error {
	err := agreesWithRecord(r, g, now, o)
	if err == nil || o.Is(assess.ByRestore) {
		return nil
	}
	if isDue, _ := upkeep.ConvergeDue(r, g, now, upkeep.SurveyOf(r, g, now)); isDue {
		return nil // the record is about to change
	}
	return err
}

func agreesWithRecord(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, o *assess.Obstacle) error {
	desiredFollows := g.HostGroup != nil || assess.DesiredFollows(r, g)
	switch {
	case o.Why == note.LaunchIsDue(g.LastLaunchError) && !upkeep.PortionsDue(r, g.UID, now):
		return errors.New("the pass launches nothing")
	case o.Why == note.DesiredWillFall() && !desiredFollows:
		return fmt.Errorf("its desired capacity stays %d", g.Desired)
	}
	for _, c := range g.Conditions {
		isOfGap := c.Type == autoscaling.ConditionBelowDesired || c.Type == autoscaling.ConditionNoCapacity
		if isOfGap && !strings.Contains(c.Message.String(), o.Why.String()) {
			return fmt.Errorf("the pass has recorded %q", c.Message.String())
		}
	}
	return nil
}

func (c *Reasons) checkKept(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time,
	unhealthy []*autoscaling.Instance) error {
	if len(unhealthy) == 0 {
		return nil
	}
	_, victims := upkeep.ReplaceDue(r, g, now)
	kept := upkeep.WhyUnhealthyStay(r, g, now)
	for _, i := range unhealthy {
		o := kept[i.ID]
		isReplaced := slices.Contains(victims, i.ID)
		switch {
		case o.Is(assess.ByRestore):
		case isReplaced && o != nil:
			return fmt.Errorf("%s is replaced, but is said to stay because %q", i.ID, o.Why.String())
		case isReplaced:
			continue
		case o.Note() == "":
			return fmt.Errorf("%s is unhealthy, and stays without a reason", i.ID)
		}
		if !c.isNew(subject{g.UID, i.ID, o.Kind}) {
			continue
		}
		if err := gives(explain.Instance(r, i, now), o.Why); err != nil {
			return err
		}
	}
	return nil
}

func (c *Reasons) isNew(s subject) bool {
	wasTold := c.told[s]
	c.told[s] = true
	return c.Always || !wasTold
}

// plain ignores where an explanation has split a chain of reasons into sentences.
func plain(s string) string { return strings.ReplaceAll(strings.ToLower(s), ". ", ": ") }

func gives(e explain.Explanation, why note.Note) error {
	all := []string{e.Summary}
	want := plain(why.String())
	for _, s := range e.Statements {
		all = append(all, s.Text)
	}
	if slices.ContainsFunc(all, func(s string) bool { return strings.Contains(plain(s), want) }) {
		return nil
	}
	return fmt.Errorf("the explanation of %s lacks %q:\n%s", e.Resource, why.String(), strings.Join(all, "\n"))
}
