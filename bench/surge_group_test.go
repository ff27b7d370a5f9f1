package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"
)

const surgeStartSize = 2

// surgeGroup is a group that runs testdata/surge.py, with its clients. All its times count from the start of the case.
type surgeGroup struct {
	name      string
	rate      float64 // requests per second during the case
	hasRule   bool
	usesCPU   bool
	hasOutage bool
	// With a database, which is a file to lock, the group starts larger, its rate does not change, and its case is longer.
	database string
	maxconn  int // above 0: clients reach it through HAProxy
	// With PostgreSQL, the group has threads, and its load falls again.
	usesPostgres bool
	size         int // at the start; 0: surgeStartSize

	balancers []string // their addresses
	sizes     []surgeSize

	mu     sync.Mutex
	visits []surgeVisit
}

func (g *surgeGroup) length() time.Duration {
	if g.database != "" {
		return databaseLength
	}
	if g.usesPostgres {
		return connectionsLength
	}
	return surgeLength
}

// rateAt returns the requests per second at a time.
func (g *surgeGroup) rateAt(at time.Duration) float64 {
	isInCase := at >= 0 && at < connectionsFallAt
	switch {
	case isInCase, g.database != "":
		return g.rate
	case g.usesPostgres:
		return connectedRate
	}
	return usualRate
}

type surgeSize struct {
	at                 time.Duration
	desired, inService int32
}

type surgeVisit struct {
	due, lag time.Duration // when it was to be sent, and how much later it was
	isServed bool
}

// sendLoad sends requests as a Poisson process, however many are unanswered, and waits for them. Groups with the same
// seed and rate get the same arrivals.
func (g *surgeGroup) sendLoad(ctx context.Context, start time.Time, seed uint64) {
	client := &http.Client{Timeout: surgeTimeout, Transport: &http.Transport{MaxIdleConnsPerHost: 100}}
	defer client.CloseIdleConnections()
	var requests sync.WaitGroup
	defer requests.Wait()
	gaps := rand.New(rand.NewPCG(seed, uint64(g.rate)))
	for due := -surgeLead; due < g.length(); {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(start.Add(due))):
		}
		url := "http://" + g.balancers[rand.N(len(g.balancers))] + "/"
		if g.hasOutage && due >= 0 {
			url += fmt.Sprintf("?%g,%.3f", outageDelay.Seconds(), float64(start.Add(outageLength).UnixMilli())/1000)
		}
		if g.database != "" && due >= 0 {
			url += "database"
		}
		visit := surgeVisit{due: due}
		requests.Go(func() {
			visit.lag = time.Since(start) - visit.due
			visit.isServed = getOK(ctx, client, url, g.name+".test") == nil
			g.mu.Lock()
			defer g.mu.Unlock()
			g.visits = append(g.visits, visit)
		})
		due += time.Duration(gaps.ExpFloat64() / g.rateAt(due) * float64(time.Second))
	}
}

type visitCounts struct{ offered, served int }

func (c visitCounts) failed() int { return c.offered - c.served }

// count returns what became of the requests that were sent in a span of time.
func (g *surgeGroup) count(from, to time.Duration) (c visitCounts) {
	for _, v := range g.visits {
		if v.due < from || v.due >= to {
			continue
		}
		c.offered++
		if v.isServed {
			c.served++
		}
	}
	return c
}

func (g *surgeGroup) servedPercent() float64 {
	c := g.count(0, g.length())
	return 100 * float64(c.served) / float64(c.offered)
}

// lastFailure returns when the last request that failed was sent.
func (g *surgeGroup) lastFailure() (last time.Duration) {
	for _, v := range g.visits {
		if !v.isServed {
			last = max(last, v.due)
		}
	}
	return last
}

// longestLag shows whether the machine was too busy to send the load on time.
func (g *surgeGroup) longestLag() (longest time.Duration) {
	for _, v := range g.visits {
		longest = max(longest, v.lag)
	}
	return longest.Round(time.Millisecond)
}

// sizeAt returns the last size that was read by then.
func (g *surgeGroup) sizeAt(at time.Duration) (size surgeSize) {
	for _, s := range g.sizes {
		if s.at <= at {
			size = s
		}
	}
	return size
}

// firstScaleOut returns when the group first asked for more than it had at the start, or else the case's length.
func (g *surgeGroup) firstScaleOut() time.Duration {
	before := g.sizeAt(0).desired
	for _, s := range g.sizes {
		if s.at > 0 && s.desired > before {
			return s.at
		}
	}
	return surgeLength
}

func (g *surgeGroup) largestSize() float64 {
	var largest int32
	for _, s := range g.sizes {
		if s.at <= g.length() {
			largest = max(largest, s.desired)
		}
	}
	return float64(largest)
}
