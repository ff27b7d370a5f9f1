package explain

import (
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// lacksLogs reports whether the provider is known to keep no output of its machines.
func lacksLogs(r fsm.Reader, provider string) bool {
	return assess.Rents(r, provider) && !r.Catalog(provider).HasConsoles
}

// lastWordsOf returns what the console said of the version's instance that has ended last, or "".
func lastWordsOf(r fsm.Reader, g *autoscaling.Group, v *autoscaling.ConfigurationVersion) note.Note {
	if !r.Catalog(v.Template.Provider).HasConsoles {
		return ""
	}
	for i := range r.FinalInstances(g.UID) {
		if r.SameVersion(v, i.Configuration, i.Version) {
			return i.LastWords()
		}
	}
	return ""
}

// groupLogsCommand returns the command for the output of the group's instances, or for their health if there is none.
func (f *finder) groupLogsCommand(g *autoscaling.Group, flags ...string) string {
	if lacksLogs(f.Reader, assess.ProviderOf(f.Reader, g)) {
		return asctl(g.Namespace, "instance list", g.ID)
	}
	return asctl(g.Namespace, append([]string{"instance logs", g.ID}, flags...)...)
}

// instanceLogsCommand returns the command for the instance's output, or for its timeline if there is none.
func (f *finder) instanceLogsCommand(g *autoscaling.Group, i *autoscaling.Instance, flags ...string) string {
	name := g.ID + "/" + string(i.ID)
	if lacksLogs(f.Reader, i.Provider) {
		return asctl(g.Namespace, "instance describe", name)
	}
	return asctl(g.Namespace, append([]string{"instance logs", name}, flags...)...)
}
