package rpc

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/sys/beat"
)

// Each node probes its connections to other nodes by health checks. Nothing else detects
// lost packets: the connection stays open for minutes, and does not recover for long after
// the network has.
const (
	pathTick     = 250 * time.Millisecond
	pathInterval = 500 * time.Millisecond // between two probes
	pathSlow     = time.Second            // a probe without a response for so long is a problem
	pathTimeout  = 3 * time.Second        // after so long the connection is closed
)

// path is the state of the connection to an address. The lock of peers guards it.
type path struct {
	asked   time.Time // when the last probe was sent
	asking  bool      // a probe is under way
	problem string    // of the last probe; empty: it was answered
	known   bool      // at least one probe has ended
}

// watchPaths probes the leader, and each node where calls are under way, until ctx ends.
func (p *peers) watchPaths(ctx context.Context, node Leadership) {
	var asking sync.WaitGroup
	defer asking.Wait()
	for { // ends with ctx
		for _, address := range p.duePaths(node.Leader(), time.Now()) {
			asking.Go(func() { p.probe(ctx, address) })
		}
		select {
		case <-ctx.Done():
			return
		case <-beat.Next(pathTick):
		}
	}
}

// duePaths returns the addresses to probe now, and forgets those without calls.
func (p *peers) duePaths(leader Leader, now time.Time) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.shut {
		return nil
	}
	if leader.Known() && !leader.Self && p.paths[leader.GRPCAddress] == nil {
		p.paths[leader.GRPCAddress] = new(path)
	}
	for address, to := range p.all {
		if len(to.calls) > 0 && p.paths[address] == nil {
			p.paths[address] = new(path)
		}
	}
	var due []string
	for address, way := range p.paths {
		to := p.all[address]
		used := to != nil && len(to.calls) > 0 || !leader.Self && address == leader.GRPCAddress
		switch {
		case way.asking:
		case !used:
			delete(p.paths, address)
		case now.Sub(way.asked) >= pathInterval:
			way.asking, way.asked = true, now
			due = append(due, address)
		}
	}
	return due
}

// probe checks the health of the node at an address; any response will do.
func (p *peers) probe(ctx context.Context, address string) {
	asking, cancel := context.WithTimeout(ctx, pathTimeout)
	defer cancel()
	conn, err := p.connection(address)
	if err == nil {
		_, err = grpc_health_v1.NewHealthClient(conn).Check(asking, &grpc_health_v1.HealthCheckRequest{})
	}
	problem := ""
	switch status.Code(err) {
	case codes.DeadlineExceeded:
		problem = fmt.Sprintf("no answer for %s", pathTimeout)
	case codes.Unavailable, codes.Canceled:
		problem = "it cannot be reached: " + status.Convert(err).Message()
	}
	if status.Code(err) == codes.DeadlineExceeded && conn.GetState() == connectivity.Ready {
		p.drop(address, conn)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if way := p.paths[address]; way != nil {
		way.asking, way.problem, way.known = false, problem, true
	}
}

// drop ends the calls on a dead connection. The next call makes a new one.
func (p *peers) drop(address string, conn *grpc.ClientConn) {
	p.mu.Lock()
	to := p.all[address]
	if to == nil || to.conn != conn {
		p.mu.Unlock()
		return
	}
	delete(p.all, address)
	p.mu.Unlock()
	_ = conn.Close() // ends its calls; nothing to do about an error
}

// pathProblem returns why calls cannot be forwarded to the leader; empty if they can.
func (p *peers) pathProblem(leader Leader, now time.Time) string {
	if !leader.Known() || leader.Self {
		return "" // nothing is forwarded
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	problem := ""
	switch way := p.paths[leader.GRPCAddress]; {
	case way == nil || !way.known && now.Sub(way.asked) < pathSlow:
		problem = "it has not been asked yet"
	case way.problem != "":
		problem = way.problem
	case way.asking && now.Sub(way.asked) >= pathSlow:
		problem = fmt.Sprintf("no answer for %s", now.Sub(way.asked).Truncate(100*time.Millisecond))
	}
	if problem == "" {
		return ""
	}
	return fmt.Sprintf("calls cannot be forwarded to the leader %s at %s: %s", leader.ID, leader.GRPCAddress, problem)
}

// CallPath reports whether calls can be forwarded to the leader, for /readyz.
func (s *Server) CallPath() Check {
	return Check{Name: "call path", Problem: s.peers.pathProblem(s.node.Leader(), time.Now())}
}
