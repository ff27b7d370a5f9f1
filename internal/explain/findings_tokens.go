package explain

import (
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/fsm"
)

// KindTokenRunsCommands is the finding of a group's token that can choose commands for the nodes' hosts.
const KindTokenRunsCommands = "TOKEN_RUNS_COMMANDS"

// groupEditor is a token that may edit some groups of a namespace, but not all.
type groupEditor struct {
	token     *autoscaling.Token
	namespace string
	groups    []string // ids, also of groups that do not exist
}

// groupEditors returns those of all tokens that have not expired.
func groupEditors(r fsm.Reader, now autoscaling.Time) (editors []groupEditor) {
	all := r.NamespacesInUse()
	for t := range r.Tokens() {
		var namespaces []string
		for _, g := range t.Grants {
			switch {
			case len(g.Groups) == 0 || t.HasExpired(now):
			case g.Namespace == "*":
				namespaces = append(namespaces, all...)
			default:
				namespaces = append(namespaces, g.Namespace)
			}
		}
		for _, namespace := range sortedSet(namespaces) {
			if groups := editedGroups(t, namespace); len(groups) > 0 {
				editors = append(editors, groupEditor{t, namespace, sortedSet(groups)})
			}
		}
	}
	return editors
}

func sortedSet(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }

// editedGroups returns nil if the token edits the whole namespace.
func editedGroups(t *autoscaling.Token, namespace string) (ids []string) {
	for _, g := range t.Grants {
		switch {
		case g.Namespace != "*" && g.Namespace != namespace:
		case g.Role != autoscaling.RoleEditor && g.Role != autoscaling.RoleAdmin:
		case len(g.Groups) == 0:
			return nil
		default:
			ids = append(ids, g.Groups...)
		}
	}
	return ids
}

// providers returns those of the configurations that the editor may change, by the rules of rpc.CheckConfiguration.
func (e groupEditor) providers(r fsm.Reader) (names []string) {
	reached := slices.Clone(e.groups)
	for _, id := range e.groups {
		if g := r.GroupByID(e.namespace, id); g != nil && !g.BorrowsConfiguration {
			reached = append(reached, g.Configuration.ID)
		}
	}
	foreign := func(g *autoscaling.Group) bool { return !g.BorrowsConfiguration && !slices.Contains(e.groups, g.ID) }
	for _, id := range reached {
		c := r.ConfigurationByID(e.namespace, id)
		if c != nil && firstGroup(r.GroupsUsing(c.UID), foreign) == nil {
			names = append(names, r.ConfigurationVersion(c.UID, c.Latest).Template.Provider)
		}
	}
	return sortedSet(names)
}

// TokenFindings returns the groups' tokens that can run commands on the nodes. Unless the reader may list tokens, one
// finding stands for all.
func TokenFindings(r fsm.Reader, p ownership.Policy, now autoscaling.Time, listsTokens bool) []Finding {
	f := &finder{Reader: r}
	for _, e := range groupEditors(r, now) {
		for _, provider := range e.providers(r) {
			if !p.OnNodes[provider] || p.Locked[provider] {
				continue
			}
			found := Finding{
				Kind: KindTokenRunsCommands, Severity: Warning, Resource: "cluster",
				Problem: "a group's token can run commands on the nodes; an administrator sees which",
				Cause:   "it may change its group's configuration, whose instances are processes on the nodes' hosts",
				Next:    "to forbid that, set providers.compute." + provider + ".lock-commands: true on all nodes",
			}
			if !listsTokens {
				return []Finding{found.inSentences()}
			}
			found.Resource = "tokens/" + e.token.ID
			found.Problem = fmt.Sprintf("token %s (%s) of %s/%s can run commands on the nodes, with provider %s",
				e.token.ID, e.token.Description, e.namespace, strings.Join(e.groups, "+"), provider)
			f.add(found)
		}
	}
	return f.found
}
