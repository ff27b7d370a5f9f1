package command

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// mergedLog is the log of one instance while it is merged with others.
type mergedLog struct {
	instance *pb.Instance
	read     func() (logLine, error, bool)
	stop     func()
	next     logLine
	hasNext  bool
	err      error
	printed  time.Time // the latest time of its lines that are printed; zero: none
}

func (l *mergedLog) advance() {
	var isRead bool
	l.next, l.err, isRead = l.read()
	l.hasNext = isRead && l.err == nil
}

// merge prints what the instances have written so far in the order of time, and returns how far it came with each. It
// holds one line of each log. Logs without times come first, one after the other, unless onlyTimed leaves them out.
func (g *groupLogs) merge(ctx context.Context, instances []*pb.Instance, onlyTimed bool) ([]*mergedLog, error) {
	var logs []*mergedLog
	var opening sync.WaitGroup
	for _, i := range instances {
		r := proto.CloneOf(g.request)
		r.Name = i.Name
		r.Follow = false
		l := &mergedLog{instance: i}
		l.read, l.stop = iter.Pull2(g.view.lines(ctx, g.call, r))
		defer l.stop()
		logs = append(logs, l)
		opening.Go(func() { // concurrently, because each log on a dead host takes a timeout
			l.advance()
			if onlyTimed && l.next.time.IsZero() {
				l.hasNext = false
			}
		})
	}
	opening.Wait()
	for open := slices.Clone(logs); ; { // each round prints a line
		open = slices.DeleteFunc(open, func(l *mergedLog) bool { return !l.hasNext })
		if len(open) == 0 {
			return logs, nil
		}
		first := slices.MinFunc(open, func(a, b *mergedLog) int { return a.next.time.Compare(b.next.time) })
		if err := g.write(first.instance.Name, first.next); err != nil {
			return nil, err
		}
		if first.next.time.After(first.printed) {
			first.printed = first.next.time
		}
		first.advance()
	}
}
