package ownership

import (
	"bytes"
	"maps"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// CheckCommand refuses a caller that is limited to groups a version that runs something else than was, if its provider
// has lock-commands. was may be nil.
func (p Policy) CheckCommand(tx *fsm.Tx, v, was *autoscaling.ConfigurationVersion) error {
	if !tx.LimitedToGroups || !p.Locked[v.Template.Provider] {
		return nil
	}
	if was != nil && runTheSame(&v.Template, &was.Template) {
		return nil
	}
	return denied(tx, "change what provider %s runs, which has lock-commands: "+
		"the scope of its grant is limited to groups; an editor of the namespace may", v.Template.Provider)
}

// runTheSame includes the environment, since variables such as PATH and LD_PRELOAD choose code.
func runTheSame(a, b *autoscaling.Template) bool {
	return a.Provider == b.Provider && bytes.Equal(a.ProviderConfig, b.ProviderConfig) &&
		slices.Equal(a.Command, b.Command) && slices.Equal(a.Args, b.Args) &&
		maps.Equal(a.Env, b.Env) && maps.Equal(a.SecretEnv, b.SecretEnv) && slices.Equal(a.Files, b.Files)
}
