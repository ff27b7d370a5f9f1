package client

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// The reasons of UNAVAILABLE errors: nothing was done, or it may have been.
const (
	reasonNoLeader       = "NO_LEADER"
	reasonOutcomeUnknown = "OUTCOME_UNKNOWN"
)

// attempt is the outcome of a call at one node.
type attempt struct {
	node int
	err  error
	// sent reports whether the node may have received the call.
	sent bool
	took time.Duration
}

// leaderPatience is a little more than the time in which a node without a leader reports that there is none. A change whose
// attempt ends earlier has an unknown outcome.
const leaderPatience = 2500 * time.Millisecond

// Invoke makes the call at one node after another until a node accepts or refuses it. The text of an error is the
// server's message. If no node does either in time, the error is an *Unavailable.
func (c *Cluster) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	return withoutFraming(c.invoke(ctx, method, args, reply, opts))
}

func (c *Cluster) invoke(ctx context.Context, method string, args, reply any, opts []grpc.CallOption) error {
	s := c.stamp(method, args)
	if s.change {
		if err := c.admit(ctx, method); err != nil {
			return err
		}
	}
	ctx = c.authorize(ctx)
	start := time.Now()
	patience := c.timeLimit(method)
	whole, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	// The rest of the time is for finding out why no node completed the call.
	trying, cancel := context.WithTimeout(whole, patience-patience/8)
	defer cancel()

	f := failure{attempts: map[int]attempt{}}
	for tries := 1; ; tries++ {
		a := c.try(trying, method, args, reply, opts, s.repeatable)
		if a.err == nil || decides(a.err) {
			c.endOutage()
			return a.err
		}
		f.add(a)
		if ctx.Err() != nil {
			if s.change && f.unknown {
				return unknownOutcome(s)
			}
			return a.err
		}
		c.startOutage(start)
		if trying.Err() != nil || !mayRetry(a, s.repeatable) || f.hopeless(len(c.nodes)) {
			return c.explain(whole, f, s)
		}
		c.Next()
		if tries%len(c.nodes) != 0 {
			continue
		}
		// Each node was asked once more.
		waited := time.Since(start)
		if c.options.Timeout == 0 && (waited > callPatience || waited > deadPatience && !f.anySent) {
			return c.explain(whole, f, s)
		}
		if waited > time.Second {
			c.notice(a)
		}
		// After each round the pause is longer, at most a second.
		round := time.Duration(tries / len(c.nodes))
		if err := Sleep(trying, min(round*100*time.Millisecond, time.Second)); err != nil || f.wouldEndUnknown(trying) {
			return c.explain(whole, f, s)
		}
	}
}

func (c *Cluster) try(ctx context.Context, method string, args, reply any, opts []grpc.CallOption, repeatable bool) attempt {
	i := c.first()
	conn := c.nodes[i].conn
	if repeatable && len(c.nodes) > 1 {
		// A node that accepts connections but never responds must not use up the time.
		if deadline, ok := ctx.Deadline(); ok {
			left := time.Until(deadline)
			limit := left / 2
			if limit < leaderPatience && left > leaderPatience*5/4 {
				limit = leaderPatience
			}
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, limit)
			defer cancel()
		}
	}
	start := time.Now()
	connected := connect(ctx, conn)
	if !connected && conn.GetState() == connectivity.Connecting {
		return attempt{node: i, err: status.Error(codes.Unavailable, noConnection)}
	}
	// On a failed connection this returns at once, with the cause.
	var header metadata.MD
	err := conn.Invoke(ctx, method, args, reply, append(slices.Clip(opts), grpc.Header(&header))...)
	c.passWarnings(header["as-warning"], opts)
	if err == nil {
		err = checkConclusive(reply, opts)
	}
	if !connected {
		conn.ResetConnectBackoff()
	}
	return attempt{node: i, err: err, sent: connected || err == nil, took: time.Since(start)}
}

// decides reports whether an error is the cluster's decision about the call, which no other node would change.
func decides(err error) bool {
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled:
		return false
	}
	return true
}

// mayRetry reports whether another attempt can succeed and cannot repeat a change.
func mayRetry(a attempt, repeatable bool) bool {
	switch status.Code(a.err) {
	case codes.Unavailable:
		return !a.sent || repeatable || Reason(a.err) == reasonNoLeader
	}
	return repeatable
}

// longCalls are the calls that may take longer than callPatience. ConfirmRestore writes the whole state anew.
var longCalls = map[string]time.Duration{
	pb.ClusterService_ConfirmRestore_FullMethodName:      10 * time.Minute,
	pb.HostService_CreateHost_FullMethodName:             time.Minute,
	pb.InstanceService_ExitStandby_FullMethodName:        time.Minute, // the server may ask a slow Proxmox
	pb.BackupService_FindBackups_FullMethodName:          repositoryTimeout,
	pb.BackupService_RestoreVolumes_FullMethodName:       repositoryTimeout,
	pb.BackupService_BackUpVolume_FullMethodName:         repositoryTimeout,
	pb.BackupService_TestBackupRepository_FullMethodName: repositoryTimeout,
	pb.BackupService_GetBackupStatus_FullMethodName:      time.Minute,
}

// repositoryTimeout gives the first attempt, which gets less than half of it, the minute that a backup repository has.
const repositoryTimeout = 3 * time.Minute

// notRemembered are the changes that the servers do not remember by their request id.
var notRemembered = map[string]bool{
	pb.ClusterService_ConfirmRestore_FullMethodName:     true,
	pb.ClusterService_TransferLeadership_FullMethodName: true,
	pb.MetricService_PutMetrics_FullMethodName:          true,
}

func (c *Cluster) authorize(ctx context.Context) context.Context {
	if c.options.Token == "" {
		return ctx
	}
	return metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+c.options.Token)
}

// notice tells the caller once that a call is still being tried.
func (c *Cluster) notice(last attempt) {
	c.mu.Lock()
	first := !c.noticed
	c.noticed = true
	c.mu.Unlock()
	if first && c.options.Notice != nil {
		c.options.Notice(c.nodes[last.node].address + ": " + problemOf(last) + "; trying again")
	}
}

// Warnings is the option of a call whose caller reports the server's warnings itself.
type Warnings struct {
	grpc.EmptyCallOption
	Texts []string
}

func (c *Cluster) passWarnings(texts []string, opts []grpc.CallOption) {
	for _, option := range opts {
		if taken, ok := option.(*Warnings); ok {
			taken.Texts = texts
			return
		}
	}
	c.warn(texts)
}

// warn tells the caller each warning of the server once: a dry run and its change have the same.
func (c *Cluster) warn(warnings []string) {
	c.mu.Lock()
	warnings = slices.DeleteFunc(slices.Clone(warnings), func(w string) bool { return slices.Contains(c.warned, w) })
	c.warned = append(c.warned, warnings...)
	c.mu.Unlock()
	for _, w := range warnings {
		if c.options.Notice != nil {
			c.options.Notice("warning: " + w)
		}
	}
}
