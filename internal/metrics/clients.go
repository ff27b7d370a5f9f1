package metrics

import (
	"maps"
	"math"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
)

const (
	// clientsOver is the time constant of an instance's clients.
	clientsOver = 30 * time.Second
	// fewestClients is the count below which an instance is forgotten.
	fewestClients = 0.001
)

// clients has moving averages of what the built-in balancers give each instance. Only the leader has them.
type clients struct {
	mu    sync.Mutex
	means map[autoscaling.InstanceID]autoscaling.Clients
	time  autoscaling.Time
}

// SeeClients takes what all instances have had since the previous call. Those that are missing have had nothing.
func (s *Store) SeeClients(seen map[autoscaling.InstanceID]autoscaling.Clients, now autoscaling.Time) {
	c := &s.clients
	c.mu.Lock()
	defer c.mu.Unlock()
	kept := math.Exp(-now.Sub(c.time).Abs().Seconds() / clientsOver.Seconds())
	means := make(map[autoscaling.InstanceID]autoscaling.Clients, len(c.means))
	add := func(all map[autoscaling.InstanceID]autoscaling.Clients, weight float64) {
		for id, one := range all {
			means[id] = autoscaling.Clients{Open: means[id].Open + weight*one.Open, Rate: means[id].Rate + weight*one.Rate}
		}
	}
	add(c.means, kept)
	add(seen, 1-kept)
	maps.DeleteFunc(means, func(_ autoscaling.InstanceID, mean autoscaling.Clients) bool { return mean.Count() < fewestClients })
	c.means = means
	c.time = now
}

// Clients returns the recent clients of an instance.
func (s *Store) Clients(id autoscaling.InstanceID) autoscaling.Clients {
	c := &s.clients
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.now().Sub(c.time) > clientsOver {
		return autoscaling.Clients{}
	}
	return c.means[id]
}
