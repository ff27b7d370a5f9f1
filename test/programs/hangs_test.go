package programs

import (
	"errors"
	"fmt"
	"syscall"
	"time"
)

// hang stops all processes of one instance with SIGSTOP. The kernel goes on accepting its connections.
type hang struct {
	name    string
	program program
	check   string        // the type of health check that replaces instances
	rate    float64       // visitors a second
	waits   time.Duration // a visitor; 0: patience
	mayLose float64       // the share of a minute's visitors that may fail
}

var hangs = []hang{
	{name: "a hang while idle", program: gunicorn, check: "BALANCER"},
	{name: "a hang under load", program: gunicorn, check: "BALANCER", rate: 3, mayLose: 0.1},
	{name: "a hang under load", program: idle(node), check: "BALANCER", rate: 20, mayLose: 0.1},
	{name: "a hang under overload", program: gunicorn, check: "BALANCER", rate: 20, mayLose: 0.75}, // one instance serves a quarter,
	{name: "a hang under load, with a probe", program: gunicornThreads, check: "PROBE", rate: 6, mayLose: 0.1},
	{name: "a hang with patient visitors", program: gunicornThreads, check: "PROBE", rate: 6, waits: 100 * time.Second, mayLose: 0.1},
}

func (h hang) settings() string {
	if h.check == "PROBE" {
		return "healthCheck: {types: [PROBE], probe: {http: /up}}"
	}
	return "healthCheck: {types: [" + h.check + "]}"
}

func (h hang) play(s *site) []result {
	visitors := s.crowd(max(patience, h.waits), get("/"))
	visitors.arriveAt(h.rate, 5*time.Second)
	replaced := make(chan visit, 1)
	go func() {
		v := visit{start: time.Now()}
		v.err = s.hangUntilReplaced()
		v.end = time.Now()
		replaced <- v
	}()
	visitors.arriveAt(h.rate, time.Minute)
	results := []result{{who: "replaced ", visits: visits{<-replaced}}}
	if all := visitors.wait(); len(all) > 0 {
		results = append(results, result{who: "visitors ", visits: all, mayLose: h.mayLose})
	}
	return results
}

// hangUntilReplaced stops an instance, and returns when others are in service in its place.
func (s *site) hangUntilReplaced() error {
	before, err := s.instances()
	if err != nil {
		return err
	}
	hung := before[0]
	log, err := s.try("", "instance", "logs", s.name+"/"+hung.id())
	if err != nil {
		return err
	}
	var pid int
	if _, err := fmt.Sscanf(log, "pid %d", &pid); err != nil {
		return fmt.Errorf("the log %.80q: %w", log, err)
	}
	if err := syscall.Kill(-pid, syscall.SIGSTOP); err != nil {
		return err
	}
	return eventually(90*time.Second, func() error {
		now, err := s.instances()
		others := 0
		for _, i := range now {
			if i.Name != hung.Name && i.State == "IN_SERVICE" {
				others++
			}
		}
		if others < len(before) {
			return errors.Join(err, fmt.Errorf("%s is not replaced: %v", hung.id(), now))
		}
		return nil
	})
}
