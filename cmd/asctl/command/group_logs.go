package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	// Without --since, the output of a group includes the last endedShown instances that ended within endedWithin.
	endedShown  = 5
	endedWithin = time.Hour
	// maxFollowed leaves most of a node's log streams to other callers.
	maxFollowed = 100
	// logsInterval is how often a followed group is checked for new instances.
	logsInterval = time.Second
)

// groupLogs prints the output of the instances of groups, each line with the instance's id.
type groupLogs struct {
	*call
	sources *logSources
	view    *logView
	request *pb.StreamInstanceLogsRequest // without a name
	ended   time.Time                     // instances that ended before it are left out
	absent  []string                      // the groups that did not exist at the last listing

	endFollow context.CancelCauseFunc

	output sync.Mutex // for Out and Err
}

func printGroupLogs(ctx context.Context, c *call, sources *logSources, view *logView) error {
	g := &groupLogs{call: c, sources: sources, view: view, request: c.request.(*pb.StreamInstanceLogsRequest)}
	g.ended = cmp.Or(view.until, c.Now()).Add(-endedWithin)
	if g.request.SinceTime != nil {
		g.ended = g.request.SinceTime.AsTime()
	}
	if c.Flags.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Flags.Timeout)
		defer cancel()
	}
	instances, err := g.list(ctx, sources.isProject())
	if err != nil {
		return err
	}
	g.printTasks(ctx)
	shown, older := g.splitOlder(instances)
	if g.request.Follow {
		err = g.follow(ctx, shown, older)
	} else {
		err = g.printAll(ctx, shown)
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return app.Exit{Code: app.ExitTimedOut}
	}
	return cmp.Or(ctx.Err(), err)
}

func isLive(i *pb.Instance) bool { return i.State != pb.Instance_TERMINATED }

// splitOlder sets apart the listed instances that ended before the last endedShown of their group.
func (g *groupLogs) splitOlder(instances []*pb.Instance) (shown, older []*pb.Instance) {
	if g.request.SinceTime != nil || !g.view.until.IsZero() {
		return instances, nil
	}
	ended := map[string]int{}
	for _, i := range slices.Backward(instances) {
		group, _ := resource.SplitName(i.Name)
		if !isLive(i) {
			ended[group]++
		}
		if ended[group] > endedShown {
			older = append(older, i)
		} else {
			shown = append(shown, i)
		}
	}
	slices.Reverse(shown)
	return shown, older
}

// list returns the instances of one group after the other. With skipsAbsent, it is enough that one group exists.
func (g *groupLogs) list(ctx context.Context, skipsAbsent bool) (all []*pb.Instance, _ error) {
	var absent []string
	for _, group := range g.sources.groups {
		instances, err := g.listGroup(ctx, group)
		maySkip := skipsAbsent && len(absent)+1 < len(g.sources.groups)
		switch {
		case err == nil:
			all = append(all, instances...)
		case maySkip && status.Code(err) == codes.NotFound:
			absent = append(absent, group)
		default:
			return nil, err
		}
	}
	for _, group := range absent {
		if !slices.Contains(g.absent, group) {
			g.note("group %s does not exist", resource.ShortName(group))
		}
	}
	g.absent = absent
	return all, nil
}

// listGroup returns the instances that have ended, in that order, and then the others, the oldest first.
func (g *groupLogs) listGroup(ctx context.Context, group string) ([]*pb.Instance, error) {
	conn, err := g.Connect()
	if err != nil {
		return nil, err
	}
	filter := fmt.Sprintf("state != DETACHED AND (state != TERMINATED OR update_time >= %q)", g.ended.UTC().Format(time.RFC3339))
	_, items, err := resource.Instances.List(ctx, conn, resource.Query{Parent: group, Filter: filter, IncludeFinal: true}, 0)
	var ended, live []*pb.Instance
	for _, m := range items {
		if i := m.(*pb.Instance); isLive(i) {
			live = append(live, i)
		} else {
			ended = append(ended, i)
		}
	}
	slices.SortStableFunc(ended, func(a, b *pb.Instance) int { return a.UpdateTime.AsTime().Compare(b.UpdateTime.AsTime()) })
	slices.SortStableFunc(live, func(a, b *pb.Instance) int { return a.CreateTime.AsTime().Compare(b.CreateTime.AsTime()) })
	return append(ended, live...), err
}

// printAll prints what the instances have written so far. One that fails does not keep the others from being printed.
func (g *groupLogs) printAll(ctx context.Context, instances []*pb.Instance) error {
	if len(instances) > maxFollowed {
		g.Note("only %d instances are merged by time; the next ones follow them", maxFollowed)
	}
	var failed, missing []error
	for chunk := range slices.Chunk(instances, maxFollowed) {
		logs, err := g.merge(ctx, chunk, false)
		if err != nil || ctx.Err() != nil {
			return cmp.Or(ctx.Err(), err)
		}
		for _, l := range logs {
			switch {
			case status.Code(l.err) == codes.NotFound:
				missing = append(missing, l.err)
			case l.err != nil:
				failed = append(failed, fmt.Errorf("%s: %w", resource.ShortName(l.instance.Name), l.err))
			}
		}
	}
	switch len(instances) {
	case 0:
		for _, group := range g.sources.groups {
			if !slices.Contains(g.absent, group) && !g.sources.tasks[group] {
				g.Note("group %s has no instances", resource.ShortName(group))
			}
		}
	case len(missing):
		return missing[0]
	}
	return errors.Join(failed...)
}

// write prints a line with the id of its instance.
func (g *groupLogs) write(instance string, line logLine) error {
	g.view.warnOfMissingTimes(line, g.note)
	g.output.Lock()
	defer g.output.Unlock()
	return g.WriteLog(g.sources.label(instance) + "  " + g.view.format(line))
}

// print prints the log of an instance, and returns its last line, or nil if it has none.
func (g *groupLogs) print(ctx context.Context, r *pb.StreamInstanceLogsRequest) (last *logLine, _ error) {
	for line, err := range g.view.lines(ctx, g.call, r) {
		if err == nil {
			err = g.write(r.Name, line)
		}
		if err != nil {
			return last, err
		}
		last = &line
	}
	return last, nil
}

// requestAfter returns the request that continues a log after a line of that time.
func requestAfter(printed time.Time) *pb.StreamInstanceLogsRequest {
	if printed.IsZero() { // a log without times has no positions to continue at
		return &pb.StreamInstanceLogsRequest{TailLines: proto.Int32(0)}
	}
	return &pb.StreamInstanceLogsRequest{SinceTime: timestamppb.New(printed.Add(time.Nanosecond))}
}

// followedLog is the log of an instance of a followed group. While it is being read, the reader owns it.
type followedLog struct {
	request *pb.StreamInstanceLogsRequest // for the next read; nil: all was read
	reading sync.Mutex
	problem string // the last one that was shown
}

// follow prints the instances, and those that come later, until ctx ends. It leaves out the older ones. A log that ends
// before its instance does is opened again: the machine may not have started yet, or a node may have stopped.
func (g *groupLogs) follow(ctx context.Context, instances, older []*pb.Instance) error {
	ctx, g.endFollow = context.WithCancelCause(ctx)
	var readers sync.WaitGroup
	defer func() { g.endFollow(nil); readers.Wait() }()
	logs := map[string]*followedLog{}
	for _, i := range older {
		logs[i.Name] = &followedLog{}
	}
	merged, err := g.merge(ctx, instances[:min(len(instances), maxFollowed)], true)
	if err != nil {
		return err
	}
	for _, l := range merged {
		switch {
		case l.printed.IsZero():
		case isLive(l.instance):
			logs[l.instance.Name] = &followedLog{request: requestAfter(l.printed)}
		default:
			logs[l.instance.Name] = &followedLog{}
		}
	}
	slots, full := make(chan struct{}, maxFollowed), false
	request := g.request
	for { // ends with the context
		for _, i := range instances {
			l := cmp.Or(logs[i.Name], &followedLog{request: request})
			logs[i.Name] = l
			if !l.reading.TryLock() {
				continue
			}
			switch {
			case !isLive(i): // it ends by itself, and is printed in one piece
				g.read(ctx, i, l)
			case len(slots) < cap(slots):
				slots <- struct{}{}
				readers.Go(func() { g.read(ctx, i, l); <-slots })
			default:
				l.reading.Unlock()
				if !full {
					g.note("only %d instances are followed at a time", maxFollowed)
				}
				full = true
			}
		}
		request = &pb.StreamInstanceLogsRequest{Follow: true, SinceTime: g.request.SinceTime} // new instances from their start
		err := client.Sleep(ctx, logsInterval)
		if err == nil {
			instances, err = g.list(ctx, true)
		}
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
	}
}

// read prints what is left of a log, which is locked, until its stream ends.
func (g *groupLogs) read(ctx context.Context, i *pb.Instance, l *followedLog) {
	defer l.reading.Unlock()
	if l.request == nil {
		return
	}
	r := proto.CloneOf(l.request)
	r.Name = i.Name
	r.Follow = isLive(i)
	last, err := g.print(ctx, r)
	switch {
	case status.Code(err) == codes.InvalidArgument: // its provider cannot follow
		g.endFollow(err)
		return
	case !isLive(i):
		l.request = nil
	case last != nil:
		l.request = requestAfter(last.time)
	}
	expected := status.Code(err) == codes.NotFound && i.State != pb.Instance_IN_SERVICE
	if err != nil && !expected && ctx.Err() == nil && err.Error() != l.problem {
		l.problem = err.Error()
		g.note("%s: %s", resource.ShortName(i.Name), l.problem)
	}
}

func (g *groupLogs) note(format string, args ...any) {
	g.output.Lock()
	defer g.output.Unlock()
	g.Note(format, args...)
}
