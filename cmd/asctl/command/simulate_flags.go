package command

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/report"
	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/cmd/asctl/trace"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

// simulation has the flags of simulate.
type simulation struct {
	files []string

	taskFile          string
	traceFile, zone   string
	reading           trace.Options
	group, rule       string
	prometheus, query string
	since             time.Duration

	model              simulate.Options
	sweep, maxUnserved percentFlag
	out                string
}

// sourceFlags are the flags that give the load, each with the flags that go with it.
var sourceFlags = []struct {
	name               string
	required, optional []string
}{
	{"trace", nil, []string{"column", "time-column", "time-zone", "date-order", "decimal"}},
	{"tasks", nil, []string{"column", "time-column", "time-zone", "date-order", "decimal"}},
	{"group", []string{"since"}, []string{"rule"}},
	{"prometheus", []string{"query", "since"}, nil},
}

func (s *simulation) addFlags(c *call) {
	addFiles(c, &s.files)
	f := c.command.Flags()
	f.StringVar(&s.traceFile, "trace", "", "CSV `file` with the total load over time, or - for standard input")
	f.StringVar(&s.taskFile, "tasks", "", "CSV `file` with the arrival and the duration of each task, or - for standard input")
	f.StringVar(&s.reading.Column, "column", "", "`title` or number of the column with the load or the durations, if the trace has several")
	f.StringVar(&s.reading.TimeColumn, "time-column", "", "`title` or number of the column with the times, if the trace has several")
	f.StringVar(&s.zone, "time-zone", "", "IANA `name` of the zone of times that have none (default UTC)")
	f.StringVar(&s.reading.DateOrder, "date-order", "", "`order` in dates such as 03/04/2026: dmy, mdy or ymd")
	f.StringVar(&s.reading.Decimal, "decimal", "", "decimal `mark` in numbers such as 1,234: point or comma")
	f.StringVar(&s.group, "group", "", "take the load from the history of the live `group`")
	f.StringVar(&s.rule, "rule", "", "`rule` of --group whose load is taken, if it has several")
	f.StringVar(&s.prometheus, "prometheus", "", "take the load from the Prometheus at `URL`")
	f.StringVar(&s.query, "query", "", "PromQL `expression` that yields the total load as one series")
	f.Var((*daysFlag)(&s.since), "since", "how far --group or --prometheus look back, such as 12h or 7d")
	f.Var((*numberFlag)(&s.model.Peak), "peak", "instances at 100% that the highest load needs")
	f.Var((*numberFlag)(&s.model.Capacity), "capacity", "load that one instance carries, in the unit of the load")
	f.Var((*daysFlag)(&s.model.LaunchTime), "launch-time", "time until a new instance serves (default 60s, or that of --group)")
	f.Var((*daysFlag)(&s.model.Skip), "skip", "lead-in that is not scored, such as 2d")
	f.Var((*numberFlag)(&s.model.Noise), "noise", "amplitude of the noise that is added at a load of one instance, such as 0.15")
	f.Var(&s.sweep, "sweep", "find the cheapest headroom, or else target, that leaves at most this unserved, such as 0.1%")
	f.Var(&s.maxUnserved, "max-unserved", "exit with 1 if a candidate leaves more than this unserved, such as 0.1%")
	f.StringVar(&s.out, "out", "", "write a report to `file`: "+strings.Join(report.Extensions, ", "))
	s.addHostFlags(c)
	s.addQueueFlags(c)
	_ = c.command.MarkFlagFilename("trace", "csv", "tsv", "txt")
	_ = c.command.MarkFlagFilename("tasks", "csv", "tsv", "txt")
}

func (s *simulation) checkFlags(c *call) error {
	given := c.command.Flags().Changed
	if !given("launch-time") {
		s.model.LaunchTime = autoscaling.DefaultLaunchTime
	}
	if len(s.files) == 0 {
		return errors.New("-f FILE is required")
	}
	if err := checkSourceFlags(c); err != nil {
		return err
	}
	if c.Flags.Format == output.Name {
		return errors.New("-o name is not possible: the results are a table, JSON or YAML")
	}
	if s.taskFile != "" {
		return s.checkTaskFlags(c)
	}
	switch hasCapacity, err := s.checkQueueFlags(c); {
	case err != nil:
		return err
	case given("peak") == given("capacity") && !hasCapacity:
		return errors.New("give either --peak, the instances that the highest load needs, or --capacity, the load that one carries")
	case given("peak") && s.model.Peak == 0:
		return errors.New("--peak must be above 0")
	case given("capacity") && s.model.Capacity == 0:
		return errors.New("--capacity must be above 0")
	case given("since") && s.since == 0:
		return errors.New("--since must be above 0")
	case s.traceFile == "-" && slices.Contains(s.files, "-"):
		return errors.New("-f and --trace cannot both read standard input")
	case given("out") && !report.CanWrite(s.out):
		return fmt.Errorf("--out: %q must end in one of %s", s.out, strings.Join(report.Extensions, ", "))
	}
	return s.checkSource()
}

// checkSourceFlags requires one source of load, and refuses the flags of the others.
func checkSourceFlags(c *call) error {
	given := func(name string) bool {
		return c.command.Flag(name).Changed && c.command.Flag(name).Value.String() != ""
	}
	var sources, all, allowed, required []string
	for _, source := range sourceFlags {
		all = slices.Concat(all, source.required, source.optional)
		if given(source.name) {
			sources, required, allowed = append(sources, source.name), source.required, slices.Concat(source.required, source.optional)
		}
	}
	if len(sources) != 1 {
		return errors.New("give the load with one of --trace, --group and --prometheus, or tasks with --tasks")
	}
	for _, name := range all {
		switch {
		case given(name) && !slices.Contains(allowed, name):
			return fmt.Errorf("--%s is not possible with --%s", name, sources[0])
		case !c.command.Flag(name).Changed && slices.Contains(required, name):
			return fmt.Errorf("--%s needs --%s", sources[0], name)
		}
	}
	return nil
}

// checkSource checks the values of the flags that give the load.
func (s *simulation) checkSource() (err error) {
	if order := s.reading.DateOrder; order != "" && !slices.Contains(trace.DateOrders, order) {
		return fmt.Errorf("--date-order: %q is not one of %s", order, strings.Join(trace.DateOrders, ", "))
	}
	if mark := s.reading.Decimal; mark != "" && !slices.Contains(trace.Decimals, mark) {
		return fmt.Errorf("--decimal: %q is not one of %s", mark, strings.Join(trace.Decimals, ", "))
	}
	if s.zone != "" {
		if s.reading.Zone, err = autoscaling.ParseZone(s.zone); err != nil {
			return fmt.Errorf("--time-zone: %w", err)
		}
	}
	if s.rule != "" {
		if err := resource.CheckID(s.rule); err != nil {
			return fmt.Errorf("--rule: %w", err)
		}
	}
	if s.prometheus != "" {
		// The message leaves the URL out, since it may have a password.
		if u, err := url.Parse(s.prometheus); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
			return errors.New("--prometheus must be a URL such as http://127.0.0.1:9090")
		}
	}
	return nil
}

// daysFlag is a duration from 0 to the length of the longest trace. It may start with days: 7d, 1d12h.
type daysFlag time.Duration

func (d *daysFlag) Type() string { return "span" }

func (d *daysFlag) String() string {
	if *d == 0 {
		return ""
	}
	return time.Duration(*d).String()
}

func (d *daysFlag) Set(text string) error {
	days, rest, hasDays := strings.Cut(text, "d")
	if !hasDays {
		days, rest = "0", text
	} else if rest == "" {
		rest = "0"
	}
	count, daysErr := strconv.ParseFloat(days, 64)
	span, err := time.ParseDuration(rest)
	if daysErr != nil || err != nil {
		return fmt.Errorf("%q is not a duration, such as 90s, 12h or 7d", text)
	}
	if !(count >= 0 && span >= 0 && count+span.Hours()/24 <= trace.MaxDays) {
		return fmt.Errorf("%s is not between 0 and %d days", text, trace.MaxDays)
	}
	*d = daysFlag(span + time.Duration(count*float64(24*time.Hour)))
	return nil
}

// numberFlag is a number that is not negative.
type numberFlag float64

func (n *numberFlag) Type() string   { return "number" }
func (n *numberFlag) String() string { return strconv.FormatFloat(float64(*n), 'g', -1, 64) }

func (n *numberFlag) Set(text string) error {
	value, err := strconv.ParseFloat(text, 64)
	if err != nil || !(value >= 0) {
		return fmt.Errorf("%q is not a positive number, such as 50 or 0.15", text)
	}
	*n = numberFlag(value)
	return nil
}

// percentFlag is a percentage. It needs its sign, since 0.1 may also mean 10%.
type percentFlag struct {
	percent float64
	given   bool
}

func (p *percentFlag) Type() string { return "percentage" }

func (p *percentFlag) String() string {
	if !p.given {
		return ""
	}
	return strconv.FormatFloat(p.percent, 'f', -1, 64) + "%"
}

func (p *percentFlag) Set(text string) error {
	number, hasSign := strings.CutSuffix(text, "%")
	value, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err != nil || !(value >= 0 && value <= 100) || !hasSign && value != 0 {
		return fmt.Errorf("%q is not a percentage from 0%% to 100%% with its sign, such as 0.1%%", text)
	}
	*p = percentFlag{value, true}
	return nil
}
