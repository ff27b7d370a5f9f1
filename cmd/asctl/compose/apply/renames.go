package apply

import (
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/compose/data"
)

// A new writer of a volume gets the host name of the one that it replaces. The server sees the services one by one, so
// only the plan knows in time that several come or go.

// checkRenames warns of files that leave open which service has become which. Few programs depend on their host name.
func (p *planner) checkRenames() {
	for _, t := range p.Turns {
		hasHostname := t.Configuration.GetProviderConfig().GetFields()["hostname"].GetStringValue() != ""
		if !t.IsNew() || hasHostname {
			continue
		}
		var gone []string
		isClear := false
		for _, volume := range data.Written(t.Configuration) {
			leaving := p.leavingWriters(volume)
			if coming := p.comingWriters(volume); slices.Contains(coming, t) {
				gone = Union(gone, leaving)
				isOneForOne := len(leaving) == 1 && len(coming) == 1
				isClear = isClear || isOneForOne
			}
		}
		if len(gone) > 0 && !isClear {
			p.warn("service %s may be a renamed %s, and may get another host name; "+
				"if its data depends on that, as that of RabbitMQ does, "+
				"apply a rename apart from other changes of a volume's writers, or set its `hostname`", t.Name, strings.Join(gone, " or "))
		}
	}
}

func (p *planner) leavingWriters(volume string) []string {
	return slices.DeleteFunc(p.Deleted(First), func(id string) bool {
		return !p.Groups[id].Exclusive || !slices.Contains(data.Written(p.Configurations[id]), volume)
	})
}

func (p *planner) comingWriters(volume string) (turns []*Turn) {
	for _, t := range p.Turns {
		if t.IsNew() && t.Group.Exclusive && !t.Once && slices.Contains(data.Written(t.Configuration), volume) {
			turns = append(turns, t)
		}
	}
	return turns
}
