package scheduler

import (
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/providers"
)

// masker returns what each message about a machine passes before it is recorded, logged or traced.
func (t *term) masker() *plan.Masker {
	return &plan.Masker{State: t.State.View().Reader, Open: t.OpenSecret}
}

// mask changes the results of a call, of which there is one for each effect.
func (l *lane) mask(effects []plan.Machine, results []providers.Result) {
	masker := l.t.masker()
	for n, m := range effects {
		result := &results[n]
		result.Machine.Message = masker.Text(m.Instance, result.Machine.Message)
		result.Err = masker.Failure(m.Instance, result.Err)
	}
}
