package virtual

import (
	"context"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/explain/alerting"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/scheduler/lookout"
)

// lookingNode is the leader as its lookout sees it. A killed process writes nothing.
type lookingNode struct{ writer }

func (n lookingNode) View() fsm.View        { return n.r.state.View() }
func (n lookingNode) Now() autoscaling.Time { return n.r.state.Now() }

// lookOut sends alerts for one term of leadership.
func (r *run) lookOut(ctx context.Context) {
	began := time.Now()
	source := func(v fsm.View, scope string, now autoscaling.Time) alerting.Findings {
		found := alerting.Findings{
			Stored:   explain.Findings(v.Reader, scope, now),
			Observed: explain.AdviseOnDeadNodes(v.Reader, explain.StatusFindings(r.state.Status())),
		}
		r.w.opts.Findings(&found, time.Since(began))
		return found
	}
	lookout.Lookout{Node: lookingNode{writer{r}}, Findings: source, Logger: r.log}.Run(ctx)
}
