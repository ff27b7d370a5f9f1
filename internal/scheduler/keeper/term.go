// Package keeper is the leader's work on volumes: it carries out moves and restores, and makes all writes to the backup
// repository. It calls providers, and decides nothing: packages moves, backups and inspect do.
package keeper

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/disruption"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
)

// State is this node's applied state.
type State interface {
	View() fsm.View
	Subscribe() *fsm.Subscription
}

// Term is what the loops need from one term of leadership.
type Term struct {
	State      State
	Now        func() autoscaling.Time // replicated time
	Operations control.Operations
	// Write returns when the changes of the function are applied.
	Write func(context.Context, func(*fsm.Tx) error) error

	Compute     map[string]providers.Compute
	Repository  *Repository
	Fence       providers.Fence
	CallTimeout time.Duration
	OpenSecret  providers.OpenSecret
	// FetchImage gives the instance's host the image of a version.
	FetchImage func(context.Context, *autoscaling.Instance, *autoscaling.ConfigurationVersion) (providers.Image, error)
	// Answers tells which instances are idle.
	Answers disruption.Answers
	// Calls counts the calls to providers that may outlast a loop.
	Calls *sync.WaitGroup
	Log   hclog.Logger
}

// record is Write for a function that refuses nothing.
func (t *Term) record(ctx context.Context, fn func(*fsm.Tx)) error {
	return t.Write(ctx, func(tx *fsm.Tx) error {
		fn(tx)
		return nil
	})
}

func (t *Term) masker() *plan.Masker {
	return &plan.Masker{State: t.State.View().Reader, Open: t.OpenSecret}
}

// recovered turns a panic into the function's error, so that one broken record does not stop all backups.
func recovered(err *error) {
	if v := recover(); v != nil {
		*err = fmt.Errorf("panic: %v", v)
	}
}
