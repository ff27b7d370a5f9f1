package explain

import (
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// Recheck asks one host which of a group's serving machines have ended. The state takes some seconds to show that a
// person has stopped a container.
type Recheck struct {
	Provider string
	Host     string
	Machines []string

	// The caller fills in the answer.
	IsAnswered bool
	Ended      []string
}

// Rechecks returns a Recheck for each host on which the group serves. No host that is recorded as silent is among them.
func Rechecks(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time) (rechecks []*Recheck) {
	if isGoing(g) {
		return nil
	}
	t := newExplainer(r, g, now)
	byHost := map[[2]string]*Recheck{}
	for i := range t.Instances(g.UID) {
		if !t.serves(i) {
			continue
		}
		key := [2]string{i.Provider, i.Host}
		if byHost[key] == nil {
			byHost[key] = &Recheck{Provider: i.Provider, Host: i.Host}
			rechecks = append(rechecks, byHost[key])
		}
		byHost[key].Machines = append(byHost[key].Machines, i.MachineID)
	}
	return rechecks
}

// RecheckDoubts returns what the answers have against the group. It judges the capacity as if the state knew them.
func RecheckDoubts(r fsm.Reader, g *autoscaling.Group, now autoscaling.Time, rechecks []*Recheck) (doubts []Doubt) {
	ended := map[string]bool{}
	for _, recheck := range rechecks {
		for _, machine := range recheck.Ended {
			ended[machine] = true
		}
	}
	if len(ended) > 0 {
		doubts = newExplainer(r, g, now).capacityDoubts(ended)
	}
	if n := slices.IndexFunc(rechecks, func(c *Recheck) bool { return !c.IsAnswered }); n >= 0 {
		reason := "host " + rechecks[n].Host + " has not confirmed that the instances still run"
		doubts = append(doubts, Doubt{Code: "HOST_LATE", Reason: reason})
	}
	return doubts
}
