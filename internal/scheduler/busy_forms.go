package scheduler

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/metrics"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/probe"
)

const (
	busyCheckTimeout = 30 * time.Second
	// maxBusyOutput is how much a command may print, and maxBusyMessage how much of a failure is kept.
	maxBusyOutput  = 64 << 10
	maxBusyMessage = 300
	// busySampleLifetime is how long a pushed sample is fresh.
	busySampleLifetime = time.Minute
)

var (
	errCheckHangs  = fmt.Errorf("the check did not end within %s", busyCheckTimeout)
	errCheckFloods = fmt.Errorf("the check printed more than %d KiB", maxBusyOutput>>10)
)

// ask runs the instance's busy check once.
func (b *busyChecks) ask(ctx context.Context, group autoscaling.UID, id autoscaling.InstanceID) autoscaling.BusyAnswer {
	b.slots <- struct{}{} // those who hold one end with ctx
	defer func() { <-b.slots }()
	r := b.t.State.View().Reader
	i := r.Instance(group, id)
	answer := autoscaling.BusyAnswer{State: autoscaling.Idle, AskTime: b.t.Now()}
	var check *autoscaling.BusyCheck
	if i != nil {
		check = r.Group(group).BusyCheckOf(i)
	}
	if check != nil {
		answer.Check = r.Group(group).CheckIDOf(r.ConfigurationVersion(i.Configuration, i.Version))
	}
	var isBusy bool
	var output string
	var err error
	switch {
	case check == nil:
		err = errors.New("the group no longer has a busy check")
	case check.Metric != "":
		isBusy, answer.AskTime, err = b.askMetric(i, check.Metric)
	case check.HTTPPath != "":
		isBusy, err = askHTTP(ctx, r, i, check)
	default:
		isBusy, output, err = b.askCommand(ctx, i, check.Command)
	}
	answer.Time = b.t.Now()
	if err != nil {
		answer.State = autoscaling.BusyUnknown
		answer.Message = text.Short(b.t.masker().Text(i, err.Error()), maxBusyMessage)
		return answer
	}
	if isBusy {
		answer.State = autoscaling.Busy
	}
	answer.Remark = b.countTasks(i, output, answer.Time)
	b.reportAnswer(ctx, i, answer.Check, output)
	return answer
}

// countTasks records the totals that a check has printed, or returns what is wrong with them.
func (b *busyChecks) countTasks(i *autoscaling.Instance, output string, now autoscaling.Time) (remark string) {
	totals, isFound, err := probe.TasksIn(output)
	if err != nil {
		return text.Short(b.t.masker().Text(i, err.Error()), maxBusyMessage)
	}
	if isFound {
		b.t.outcomes.addTasks(i, totals, now)
	}
	return ""
}

// reportAnswer returns when a first answer is in the state. Only then may a decision read it, and remove the instance.
func (b *busyChecks) reportAnswer(ctx context.Context, i *autoscaling.Instance, check autoscaling.CheckID, output string) {
	answered := autoscaling.AnsweredCheck{ID: check, Queues: probe.QueuesIn(output)}
	if !reports.IsAnswerNew(b.t.State.View().Reader, i, answered) {
		return
	}
	answered.Queues = probe.QueuesIn(b.t.masker().Output(i, output))
	b.t.reporter.await(ctx, []plan.Fact{func(tx *fsm.Tx) { reports.ReportAnswer(tx, i, answered) }})
}

func askHTTP(ctx context.Context, r fsm.Reader, i *autoscaling.Instance, check *autoscaling.BusyCheck) (bool, error) {
	port := check.Port
	if v := r.ConfigurationVersion(i.Configuration, i.Version); port == 0 && v != nil && len(v.Template.Ports) > 0 {
		port = v.Template.Ports[0]
	}
	if port == 0 {
		return false, errors.New("the check has no port: set busyCheck.port, and list it in the configuration's ports")
	}
	ip, published, isReached := i.Reach(port)
	if !isReached {
		return false, fmt.Errorf("port %d of the instance cannot be reached: list it in the configuration's ports", port)
	}
	return probe.IsBusy(ctx, net.JoinHostPort(ip, strconv.Itoa(int(published))), check.HTTPPath, busyCheckTimeout)
}

// askCommand also returns what a command that has answered has printed.
func (b *busyChecks) askCommand(ctx context.Context, i *autoscaling.Instance, command []string) (bool, string, error) {
	executor, ok := b.t.Compute[i.Provider].(providers.Executor)
	if !ok {
		return false, "", fmt.Errorf("provider %s runs no commands in its machines: use busyCheck.http or busyCheck.metric", i.Provider)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, busyCheckTimeout, errCheckHangs)
	defer cancel()
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	output := &checkOutput{abort: abort}
	code, err := executor.Exec(ctx, i.Host, string(i.ID), providers.ExecOptions{
		Command: command, Stdout: output, Stderr: output, Check: true,
	})
	switch {
	case ctx.Err() != nil:
		return false, "", context.Cause(ctx)
	case err != nil:
		return false, "", err
	case code == 0, code == 1:
		return code == 0, output.String(), nil
	}
	lines := strings.TrimSpace(b.t.masker().Output(i, output.String()))
	last := lines[strings.LastIndexByte(lines, '\n')+1:]
	return false, "", errors.New(strings.TrimSuffix(fmt.Sprintf("exit status %d, where 0 is busy and 1 is idle: %s", code, last), ": "))
}

// checkOutput collects what a command prints, and ends the check if that is too much.
type checkOutput struct {
	abort context.CancelCauseFunc

	mu   sync.Mutex
	text []byte
}

func (o *checkOutput) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.text)+len(p) > maxBusyOutput {
		o.abort(errCheckFloods)
		return 0, errCheckFloods
	}
	o.text = append(o.text, p...)
	return len(p), nil
}

func (o *checkOutput) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return string(o.text)
}

// askMetric also returns the time of the sample, which is when the instance has spoken.
func (b *busyChecks) askMetric(i *autoscaling.Instance, metric string) (bool, autoscaling.Time, error) {
	now := b.t.Now()
	b.mu.Lock()
	sample := b.entry(i, now).sample
	b.mu.Unlock()
	switch {
	case sample.Metric != metric || now.Sub(sample.Time).Abs() > busySampleLifetime:
		return false, now, fmt.Errorf("no sample of the metric %q was pushed for this instance in the last minute", metric)
	case sample.Value < 0:
		return false, now, fmt.Errorf("the last sample of the metric %q is negative", metric)
	}
	return sample.Value > 0, sample.Time, nil
}

// seePushed keeps the newest sample of each instance whose busy check is a metric. The store keeps only those of groups.
func (s *Scheduler) seePushed(group autoscaling.UID, batch []metrics.Sample) {
	t := s.current.Load()
	if t == nil {
		return
	}
	view := s.State.View()
	g := view.Group(group)
	for _, sample := range batch {
		if sample.Instance == "" {
			continue
		}
		i := view.Instance(group, sample.Instance)
		if i != nil && g.BusyCheckOf(i) != nil && g.BusyCheckOf(i).Metric == sample.Metric {
			t.answers.keepSample(i, sample)
		}
	}
}

func (b *busyChecks) keepSample(i *autoscaling.Instance, sample metrics.Sample) {
	now := b.t.Now()
	sample.Time = autoscaling.Earliest(sample.Time, now)
	b.mu.Lock()
	defer b.mu.Unlock()
	if asked := b.entry(i, now); sample.Time >= min(asked.sample.Time, now) {
		asked.sample = sample
	}
}
