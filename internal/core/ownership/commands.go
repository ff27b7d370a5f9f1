package ownership

import (
	"bytes"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// CheckCommand refuses a caller that is limited to groups a version that runs something else than was, if its provider
// has lock-commands, or that has another hostname. was may be nil.
func (p Policy) CheckCommand(tx *fsm.Tx, v, was *autoscaling.ConfigurationVersion) error {
	if err := p.checkHostname(tx, v, was); err != nil {
		return err
	}
	if !tx.LimitedToGroups || !p.Locked[v.Template.Provider] {
		return nil
	}
	if was != nil && runTheSame(&v.Template, &was.Template) {
		return nil
	}
	return denied(tx, "change what provider %s runs, which has lock-commands: "+
		"the scope of its grant is limited to groups; an editor of the namespace may", v.Template.Provider)
}

// CheckJob refuses a caller that may not change what the group runs on the provider.
func (p Policy) CheckJob(tx *fsm.Tx, g *autoscaling.Group, provider string) error {
	switch {
	case tx.Rights != nil && !tx.Rights.Edits(g):
		return denied(tx, "run commands in group %s: that needs the role editor", g.ID)
	case tx.LimitedToGroups && p.Locked[provider]:
		return denied(tx, "run commands on provider %s, which has lock-commands: an editor of the namespace may", provider)
	case tx.LimitedToGroups && !ownsConfiguration(tx, g):
		return denied(tx, "run commands with configuration %s, which is outside the scope of its grant", g.Configuration.ID)
	}
	return nil
}

// ownsConfiguration reports whether a caller that is limited to groups may change the configuration of its group.
func ownsConfiguration(tx *fsm.Tx, g *autoscaling.Group) bool {
	c := tx.ConfigurationByID(g.Namespace, g.Configuration.ID)
	if c == nil {
		return true
	}
	owns := !g.BorrowsConfiguration || c.ID == g.ID
	for other := range tx.GroupsUsing(c.UID) {
		if other.BorrowsConfiguration {
			continue
		}
		if owns = tx.Rights == nil || tx.Rights.Edits(other); !owns {
			break
		}
	}
	return owns
}

// runTheSame includes the environment, since variables such as PATH and LD_PRELOAD choose code.
func runTheSame(a, b *autoscaling.Template) bool {
	return a.Provider == b.Provider && bytes.Equal(a.ProviderConfig, b.ProviderConfig) &&
		slices.Equal(a.Command, b.Command) && slices.Equal(a.Args, b.Args) &&
		maps.Equal(a.Env, b.Env) && maps.Equal(a.SecretEnv, b.SecretEnv) && slices.Equal(a.Files, b.Files)
}
