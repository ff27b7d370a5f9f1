package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/structpb"

	"github.com/asctl/as/cmd/asctl/manifest"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/trace"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/rpc/convert"
	"github.com/asctl/as/internal/simulate"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// loadFlags are the flags that mean nothing for tasks.
const loadFlags = `peak capacity noise sweep max-unserved out service-time latency percentile client-timeout max-connections
	host-size host-launch-time host-price host-billing-period host-monthly-cap fixed-hosts`

func (s *simulation) checkTaskFlags(c *call) error {
	for name := range strings.FieldsSeq(loadFlags) {
		if c.command.Flags().Changed(name) {
			return fmt.Errorf("--%s is not possible with --tasks", name)
		}
	}
	if s.taskFile == "-" && slices.Contains(s.files, "-") {
		return errors.New("-f and --tasks cannot both read standard input")
	}
	return s.checkSource()
}

// stopTimeoutIn returns the stopTimeout of a configuration, or the default if the documents lack it.
func stopTimeoutIn(all []*manifest.Document, namespace, configuration string) time.Duration {
	for _, d := range all {
		if m, ok := d.Spec.(*pb.Configuration); ok && d.Name == configuration && d.Namespace == namespace {
			return convert.DurationOr(m.StopTimeout, autoscaling.DefaultStopTimeout)
		}
	}
	return autoscaling.DefaultStopTimeout
}

// runTasks replays the tasks of --tasks against each candidate.
func (s *simulation) runTasks(ctx context.Context, c *call, candidates []simulate.Candidate) error {
	in, name, err := s.openTable(c, s.taskFile)
	if err != nil {
		return err
	}
	defer in.Close()
	work := simulate.Work{Slots: s.model.Queue.Workers, LaunchTime: s.model.LaunchTime, Skip: s.model.Skip}
	if work.Arrivals, err = trace.ReadTasks(name, in, s.reading); err != nil {
		return err
	}
	var results []simulate.WorkResult
	for _, candidate := range candidates {
		if err := ctx.Err(); err != nil {
			return err
		}
		r, err := work.Run(candidate)
		if err != nil {
			return blameInput(err, candidate, name)
		}
		if r.Unfinished > 0 {
			c.Note("warning: %s never finishes %d tasks: check its rules and maxSize", r.Name, r.Unfinished)
		}
		warnOfConcurrency(c, candidate)
		warnOfLifetime(c, candidate, work)
		results = append(results, r)
	}
	if c.AsDocument() {
		document, err := workDocument(results)
		if err != nil {
			return err
		}
		return c.Printer().One(document, nil)
	}
	c.Note("%s: %s", name, describeTasks(work))
	style := c.Style()
	style.Width = 0 // a number that is cut is wrong
	return output.WriteTable(c.Out, workRows(results), style)
}

// warnOfConcurrency warns if a rule suggests that the default of --workers is too low.
func warnOfConcurrency(c *call, candidate simulate.Candidate) {
	if c.command.Flags().Changed("workers") || candidate.Group.SingleUse {
		return
	}
	for _, r := range candidate.Rules {
		if r.Load != nil && r.Load.PerInstance > 1 {
			c.Note("warning: %s has perInstance %g, but a simulated instance works on one task at a time: set --workers to its concurrency",
				candidate.Name, r.Load.PerInstance)
			return
		}
	}
}

// warnOfLifetime counts the tasks that can outlast even a new instance. The model ends none at its lifetime.
func warnOfLifetime(c *call, candidate simulate.Candidate, w simulate.Work) {
	lifetime := candidate.Group.MaxInstanceLifetime
	if lifetime == 0 {
		return
	}
	grace := candidate.Template.StopTimeout
	if check := candidate.Group.BusyCheck; check != nil {
		grace = max(grace, check.MaxBusyTime)
	}
	earliestKill := lifetime - lifetime/10 + grace
	tooLong := 0
	for _, task := range w.Arrivals {
		if task.Duration > earliestKill {
			tooLong++
		}
	}
	if tooLong > 0 {
		c.Note("warning: %s can cut %d tasks at its maxInstanceLifetime of %s, and the result does not count them",
			candidate.Name, tooLong, spanText(lifetime))
	}
}

// describeTasks says what was simulated, so that a wrong column, zone or unit shows.
func describeTasks(w simulate.Work) string {
	var hours float64
	var longest time.Duration
	for _, task := range w.Arrivals {
		hours += task.Duration.Hours()
		longest = max(longest, task.Duration)
	}
	const minutes = "2006-01-02 15:04"
	text := fmt.Sprintf("%d tasks from %s to %s UTC. They take %s hours, and the longest %s.\n", len(w.Arrivals),
		w.Arrivals[0].Time.Std().Format(minutes), w.Arrivals[len(w.Arrivals)-1].Time.Std().Format(minutes),
		numberText(hours), spanText(longest))
	text += fmt.Sprintf("An instance works on %d at a time. A launch takes %s.", w.Slots, spanText(w.LaunchTime))
	if w.Skip > 0 {
		text += fmt.Sprintf(" Scores leave out the first %s.", spanText(w.Skip))
	}
	return text
}

func workRows(results []simulate.WorkResult) [][]string {
	wait := func(d time.Duration) string { return spanText(d.Round(100 * time.Millisecond)) }
	rows := [][]string{{"CANDIDATE", "INSTANCE-HOURS", "MEAN-WAIT", "P95-WAIT", "MAX-WAIT", "CUT", "LAUNCHES", "MAX"}}
	for _, r := range results {
		rows = append(rows, []string{
			output.Label(r.Name), numberText(r.InstanceHours), wait(r.MeanWait), wait(r.P95Wait), wait(r.MaxWait),
			strconv.Itoa(r.Cut), strconv.Itoa(r.Launches), strconv.Itoa(r.MaxSize),
		})
	}
	return rows
}

func workDocument(results []simulate.WorkResult) (*structpb.Struct, error) {
	var candidates []any
	for _, r := range results {
		candidates = append(candidates, map[string]any{
			"name":          strings.ToValidUTF8(r.Name, "\ufffd"),
			"instanceHours": r.InstanceHours, "taskHours": r.TaskHours, "launches": r.Launches, "maxSize": r.MaxSize,
			"meanWaitSeconds": r.MeanWait.Seconds(), "p95WaitSeconds": r.P95Wait.Seconds(), "maxWaitSeconds": r.MaxWait.Seconds(),
			"cutTasks": r.Cut, "unfinishedTasks": r.Unfinished,
		})
	}
	return structpb.NewStruct(map[string]any{"candidates": candidates})
}
