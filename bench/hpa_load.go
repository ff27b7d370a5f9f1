package main

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/asctl/as/bench/hpamodel"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

const (
	// hpaRunTime lets the default HPA reach zero after the last task.
	hpaRunTime = 22 * time.Minute
	workerBoot = 10 * time.Second
	serverBoot = 30 * time.Second
	demandStep = 5 * time.Second
	// The targets for CPU, in percent: each product's usual one.
	hpaTarget, asTarget = 70, 80
)

// seededLoad is what each contender gets: tasks or demand for CPU. Its times count from the start of the run.
type seededLoad struct {
	kind   string
	seed   uint64
	boot   time.Duration // from the order of an instance until it works
	tasks  []queuedTask  // by arrival
	demand []float64     // in instances at 100 %, for each demandStep
}

type queuedTask struct{ arrival, duration time.Duration }

// queueLoad has 4 batches of 15 to 25 tasks, one in each quarter of the first 13 minutes, and 20 single tasks. Durations
// are log-normal, with a median of 33 s, and at most 3 minutes. A shorter run shrinks all times.
func queueLoad(seed uint64, length time.Duration) *seededLoad {
	const arrivals, batches, singles = 13 * 60.0, 4, 20
	random := rand.New(rand.NewPCG(seed, 1))
	second := float64(time.Second) * float64(length) / float64(hpaRunTime)
	l := &seededLoad{kind: "queue", seed: seed, boot: workerBoot}
	add := func(count int, at float64) {
		for range count {
			duration := min(33*math.Exp(random.NormFloat64()), 180)
			l.tasks = append(l.tasks, queuedTask{time.Duration(at * second), time.Duration(duration * second)})
		}
	}
	for n := range batches {
		add(15+random.IntN(11), (float64(n)+random.Float64())*arrivals/batches)
	}
	for range singles {
		add(1, random.Float64()*arrivals)
	}
	slices.SortStableFunc(l.tasks, func(a, b queuedTask) int { return cmp.Compare(a.arrival, b.arrival) })
	return l
}

// cpuLoad needs 8 instances, ramps up to between 20 and 28, falls back, and 2 to 7 minutes later steps to between 16 and 22.
func cpuLoad(seed uint64, length time.Duration) *seededLoad {
	const base, noise = 8, 0.15
	random := rand.New(rand.NewPCG(seed, 2))
	between := func(low, high float64) float64 { return low + (high-low)*random.Float64() }
	peak := between(20, 28)
	stepped := between(16, 22)
	ramp := between(1, 3) // these are minutes
	top := ramp + between(3, 5)
	fall := top + between(2, 3)
	step := fall + 1 + between(2, 7)
	l := &seededLoad{kind: "cpu", seed: seed, boot: serverBoot, demand: make([]float64, length/demandStep)}
	for n := range l.demand {
		minute := hpaRunTime.Minutes() * float64(n) / float64(len(l.demand))
		height := max(0, min(1, (minute-ramp)/(top-ramp), fall+1-minute))
		v := base + (peak-base)*height
		if minute >= step {
			v = stepped
		}
		l.demand[n] = v + noise*math.Sqrt(v)*between(-1, 1)
	}
	return l
}

func (l *seededLoad) isQueue() bool { return l.tasks != nil }

// initialSize is the size at the start: none for a queue, and for CPU the size that meets the HPA's target.
func (l *seededLoad) initialSize() int32 {
	if l.isQueue() {
		return 0
	}
	return int32(math.Ceil(100 * l.demand[0] / hpaTarget))
}

func (l *seededLoad) demandAt(t time.Duration) float64 {
	return l.demand[min(int(t/demandStep), len(l.demand)-1)]
}

func (l *seededLoad) work() simulate.Work {
	w := simulate.Work{Slots: 1, LaunchTime: l.boot}
	for _, t := range l.tasks {
		w.Arrivals = append(w.Arrivals, simulate.Arrival{Time: autoscaling.Time(1).Add(t.arrival), Duration: t.duration})
	}
	return w
}

func (l *seededLoad) trace() simulate.Trace {
	t := simulate.Trace{Loads: l.demand}
	for n := range l.demand {
		t.Times = append(t.Times, autoscaling.Time(1).Add(time.Duration(n)*demandStep))
	}
	return t
}

// model returns the score of our model of an HPA with those settings.
func (l *seededLoad) model(s scaler) (fleetScore, error) {
	if l.isQueue() {
		r, err := l.work().Replay(newKEDA(s.window))
		return fleetScore{3600 * r.InstanceHours, r.MeanWait.Seconds()}, err
	}
	w, err := simulate.NewWorkload(l.trace(), simulate.Options{Capacity: 1, LaunchTime: l.boot}, hpamodel.Period)
	if err != nil {
		return fleetScore{}, err
	}
	hpa := hpamodel.Autoscaler{Tolerance: hpamodel.DefaultTolerance, Window: s.window}
	r := w.Replay(l.initialSize(), &cpuModel{hpa, float64(s.target) / 100})
	return fleetScore{3600 * r.InstanceHours, r.UnservedPercent}, nil
}

type cpuModel struct {
	hpamodel.Autoscaler
	target float64
}

func (m *cpuModel) Decide(_ int, load float64, f *simulate.Fleet) {
	desired := m.Sync(min(load, float64(f.Serving)), m.target, f.Desired, f.Serving)
	f.Resize(max(1, min(desired, dayMaxSize)), 0, 0)
}
