package simulate

import (
	"math"
	"time"

	"github.com/asctl/as/internal/autoscaling/scaling"
)

// slowMinutes counts the minutes whose share of slow requests is two standard deviations above the allowance.
type slowMinutes struct {
	allowance float64
	current   scaling.Tally
	elapsed   time.Duration
	all, slow float64
}

func (m *slowMinutes) add(step time.Duration, t scaling.Tally) {
	if m.current, m.elapsed = m.current.Plus(t), m.elapsed+step; m.elapsed < time.Minute {
		return
	}
	if allowed := m.allowance * m.current.Requests; m.current.Slow > allowed+2*math.Sqrt(allowed*(1-m.allowance)) {
		m.slow++
	}
	m.all, m.current, m.elapsed = m.all+1, scaling.Tally{}, m.elapsed-time.Minute
}

func (m *slowMinutes) percent() float64 { return 100 * m.slow / max(m.all, 1) }
