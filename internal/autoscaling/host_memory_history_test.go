package autoscaling

import (
	"math/rand/v2"
	"testing"
	"time"
)

// measuredHost has 1,000 MiB and one instance, and is read each 2 s.
type measuredHost struct {
	host     Host
	history  HostHistory
	stored   *HostMemory
	now      Time
	killTime Time
	writes   int
}

func newMeasuredHost() *measuredHost {
	return &measuredHost{host: Host{Capacity: Resources{MemoryMiB: 1000}}, now: TimeOf(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))}
}

// run reads for the time. With 0 MiB, the host does not answer.
func (m *measuredHost) run(lasts time.Duration, mib int64) {
	for end := m.now.Add(lasts); m.now < end; m.now = m.now.Add(2 * time.Second) {
		machines := []MachineReading{{Instance: &Instance{InstanceSpec: &InstanceSpec{}, ID: "i-1"}, Bytes: mib << 20}}
		r := HostReading{Time: m.now, HasAnswered: mib > 0, Machines: machines, KillTime: m.killTime}
		next := m.history.Next(&m.host, m.stored, r)
		hasPressure := m.history.HasPressure(&m.host, r)
		if next != m.stored || hasPressure != m.host.MemoryPressure {
			m.writes++
		}
		m.stored = next
		m.host.MemoryPressure = hasPressure
	}
}

func TestTheUseIsTheHighestReadingOfAMinute(t *testing.T) {
	const second, need = time.Second, 300
	m := newMeasuredHost()
	for _, step := range []struct {
		name        string
		lasts       time.Duration
		mib, want   int64
		hasPressure bool
		isNewLeader bool
		isKilled    bool
	}{
		{name: "no reading", lasts: time.Hour, want: need},
		{name: "its first minute", lasts: 58 * second, mib: 160, want: need},
		{name: "settled", lasts: 2 * second, mib: 160, want: 170},
		{name: "one high reading", lasts: 2 * second, mib: 800, want: 850},
		{name: "within a minute of it", lasts: 58 * second, mib: 160, want: 850},
		{name: "a new leader", lasts: 58 * second, mib: 160, want: 850, isNewLeader: true},
		{name: "a minute later", lasts: 4 * second, mib: 160, want: 170},
		{name: "a short silence", lasts: 58 * second, want: 170},
		{name: "a stale reading", lasts: 4 * second, want: need},
		{name: "readings again", lasts: 58 * second, mib: 160, want: need},
		{name: "a kill", lasts: 58 * second, mib: 160, want: 170, hasPressure: true, isKilled: true},
		{name: "a minute after the kill", lasts: time.Hour, mib: 160, want: 170},
		{name: "nine tenths", lasts: time.Hour, mib: 900, want: 956},
		{name: "more", lasts: 2 * second, mib: 901, want: 956, hasPressure: true},
		{name: "a silence lowers no use", lasts: 58 * second, want: 956, hasPressure: true},
		{name: "a new leader keeps the pressure", lasts: 58 * second, mib: 160, want: 956, hasPressure: true, isNewLeader: true},
		{name: "and ends it", lasts: 4 * second, mib: 160, want: 170},
	} {
		if step.isNewLeader {
			m.history = HostHistory{}
		}
		if step.isKilled {
			m.killTime = m.now
		}
		m.run(step.lasts, step.mib)
		got := m.stored.Of("i-1").UseMiB(need, m.now)
		if got != step.want || m.host.MemoryPressure != step.hasPressure {
			t.Fatalf("%s: the use is %d MiB, want %d; pressure: %t", step.name, got, step.want, m.host.MemoryPressure)
		}
	}
}

func TestASteadyHostWritesNothingInADay(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for name, round := range map[string]func(*measuredHost){
		"jitter":                func(m *measuredHost) { m.run(2*time.Second, 380+random.Int64N(40)) },
		"jitter at nine tenths": func(m *measuredHost) { m.run(time.Minute, 885+random.Int64N(30)) },
		"a small program":       func(m *measuredHost) { m.run(5*time.Minute, 2+random.Int64N(4)) },
		"from task to task": func(m *measuredHost) {
			m.run(20*time.Second, 185+random.Int64N(15))
			m.run(10*time.Second, 30)
		},
	} {
		m := newMeasuredHost()
		for _, lasts := range []time.Duration{2 * time.Hour, 24 * time.Hour} {
			m.writes = 0
			for end := m.now.Add(lasts); m.now < end; {
				round(m)
			}
		}
		if m.writes > 0 {
			t.Errorf("%s: %d writes", name, m.writes)
		}
	}
}

func TestOvercommitmentCreatesNoMemoryForUse(t *testing.T) {
	for overcommit, want := range map[float64]int64{0: 900, 0.5: 400, 2: 900} {
		h := Host{Capacity: Resources{MemoryMiB: 1000}, Settings: &HostSettings{}}
		h.Settings.Overcommit.Memory = overcommit
		h.Settings.Reserved.MemoryMiB = 100
		if got := h.UsableMemoryMiB(); got != want {
			t.Errorf("with %g: %d MiB, want %d", overcommit, got, want)
		}
	}
}
