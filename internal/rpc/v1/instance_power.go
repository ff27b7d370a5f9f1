package v1

import (
	"context"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

// power is what a platform says about a machine that people may stop and start.
type power int

const (
	powerOn power = iota
	powerOff
	powerUnknown // the platform has not said in time
)

// powerTimeout bounds the questions to the platform.
const powerTimeout = 25 * time.Second

// askPower asks about the machines of all instances concurrently, and returns the answers in their order.
func (a *api) askPower(ctx context.Context, instances []*autoscaling.Instance) []power {
	answers := make([]power, len(instances))
	if a.hasEnded == nil {
		return answers
	}
	ctx, cancel := context.WithTimeout(ctx, powerTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for n, i := range instances {
		calls.Go(func() {
			switch hasEnded, err := a.hasEnded(ctx, i); {
			case err != nil:
				answers[n] = powerUnknown
			case hasEnded:
				answers[n] = powerOff
			}
		})
	}
	calls.Wait()
	return answers
}
