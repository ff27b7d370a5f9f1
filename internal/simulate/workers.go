package simulate

import (
	"container/heap"
	"slices"
	"time"
)

// Worker is an instance that takes tasks. After its stop signal it takes no more, and exits when it has none.
type Worker struct {
	ReadyTime time.Duration // from when it takes tasks

	tasks       int
	isSignalled bool
	hasEnded    bool
	scoredTasks int // those of its tasks that count if they are cut
}

// IsBusy reports whether it works on a task.
func (w *Worker) IsBusy() bool { return w.tasks > 0 }

// Workers is a queue and its instances. The oldest task goes to the slot that has been free longest, as with Redis.
// A policy reads the fields, and changes them through Launch and Stop only. Times count from the first arrival.
type Workers struct {
	Now time.Duration
	// Counted has the workers that launch or take tasks, the oldest first.
	Counted []*Worker

	work         Work
	isSingleUse  bool
	agenda       agenda
	appointments int       // how many were made
	free         []*Worker // one entry for each free slot; those of signalled workers are void

	arrived, taken, running int           // numbers of tasks
	machines, spent         int           // workers that have not ended, and single-use ones that have done their task
	lastActive              time.Duration // when a task last arrived or ended

	result      WorkResult
	waits       []time.Duration
	paidSeconds float64
}

// Backlog returns the number of tasks that wait or run.
func (ws *Workers) Backlog() int { return ws.arrived - ws.taken + ws.running }

// IsLaunching reports whether the worker takes no tasks yet.
func (ws *Workers) IsLaunching(w *Worker) bool { return w.ReadyTime > ws.Now }

// Launch orders a worker.
func (ws *Workers) Launch() {
	ws.add(ws.Now + ws.work.LaunchTime)
	if ws.Now >= ws.work.Skip {
		ws.result.Launches++
	}
}

// Stop sends counted workers their stop signal, and kills those that still run after the grace period.
func (ws *Workers) Stop(victims []*Worker, grace time.Duration) {
	for _, w := range victims {
		w.isSignalled = true
		if w.IsBusy() {
			ws.at(ws.Now+grace, func() { ws.end(w) })
		} else {
			ws.end(w)
		}
	}
	ws.Counted = slices.DeleteFunc(ws.Counted, func(w *Worker) bool { return w.isSignalled })
}

func (ws *Workers) run(p WorkPolicy) WorkResult {
	ws.at(0, ws.arrive)
	for tick := time.Duration(0); tick <= longestWork && !ws.isOver(); tick += time.Second {
		for len(ws.agenda) > 0 && ws.agenda[0].time <= tick {
			next := heap.Pop(&ws.agenda).(appointment)
			ws.advance(next.time)
			next.do()
			ws.dispatch()
		}
		ws.advance(tick)
		p.Decide(ws)
	}
	return ws.score()
}

func (ws *Workers) isOver() bool {
	switch {
	case ws.arrived < len(ws.work.Arrivals), ws.running > 0:
		return false
	case ws.Backlog() > 0:
		return ws.Now-ws.lastActive >= abandonAfter
	}
	return ws.Now-ws.lastActive >= workTail
}

// advance lets time pass, and pays for it.
func (ws *Workers) advance(to time.Duration) {
	if scored := to - max(ws.Now, ws.work.Skip); scored > 0 {
		ws.paidSeconds += float64(float64(ws.machines) * scored.Seconds()) // the conversion forbids a fused multiply-add
		ws.result.MaxSize = max(ws.result.MaxSize, ws.machines)
	}
	ws.Now = to
}

func (ws *Workers) add(readyTime time.Duration) {
	w := &Worker{ReadyTime: readyTime}
	ws.Counted = append(ws.Counted, w)
	ws.machines++
	ws.at(readyTime, func() { ws.free = append(ws.free, slices.Repeat([]*Worker{w}, ws.work.Slots)...) })
}

func (ws *Workers) arrive() {
	ws.arrived++
	ws.lastActive = ws.Now
	if ws.arrived < len(ws.work.Arrivals) {
		ws.at(ws.work.arrival(ws.arrived), ws.arrive)
	}
}

// dispatch gives waiting tasks to free slots.
func (ws *Workers) dispatch() {
	for ws.taken < ws.arrived && len(ws.free) > 0 {
		w := ws.free[0]
		ws.free = ws.free[1:]
		if w.isSignalled {
			continue
		}
		task := ws.taken
		ws.taken++
		ws.running++
		w.tasks++
		if ws.work.isScored(task) {
			w.scoredTasks++
			ws.waits = append(ws.waits, ws.Now-ws.work.arrival(task))
		}
		ws.at(ws.Now+ws.work.Arrivals[task].Duration, func() { ws.complete(w, task) })
	}
}

func (ws *Workers) complete(w *Worker, task int) {
	if w.hasEnded {
		return // the task was cut
	}
	ws.lastActive = ws.Now
	ws.running--
	w.tasks--
	if ws.work.isScored(task) {
		w.scoredTasks--
	}
	switch {
	case w.isSignalled:
		if !w.IsBusy() {
			ws.end(w)
		}
	case ws.isSingleUse:
		ws.spent++
		ws.Stop([]*Worker{w}, 0)
	default:
		ws.free = append(ws.free, w)
	}
}

// end removes the worker's machine, and cuts its tasks.
func (ws *Workers) end(w *Worker) {
	if w.hasEnded {
		return
	}
	if w.IsBusy() {
		ws.lastActive = ws.Now
	}
	w.hasEnded = true
	ws.machines--
	ws.running -= w.tasks
	ws.result.Cut += w.scoredTasks
}

func (ws *Workers) at(when time.Duration, do func()) {
	ws.appointments++
	heap.Push(&ws.agenda, appointment{when, ws.appointments, do})
}

// appointment is something that will happen to a task or a worker.
type appointment struct {
	time   time.Duration
	number int // orders those of one time
	do     func()
}

// agenda is a heap with the earliest appointment first.
type agenda []appointment

func (a *agenda) Len() int      { return len(*a) }
func (a *agenda) Swap(i, j int) { (*a)[i], (*a)[j] = (*a)[j], (*a)[i] }
func (a *agenda) Push(x any)    { *a = append(*a, x.(appointment)) }

func (a *agenda) Less(i, j int) bool {
	x, y := &(*a)[i], &(*a)[j]
	if x.time == y.time {
		return x.number < y.number
	}
	return x.time < y.time
}

func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}
