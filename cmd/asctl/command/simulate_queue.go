package command

import (
	"errors"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/simulate"
)

func (s *simulation) addQueueFlags(c *call) {
	f, o := c.command.Flags(), &s.model.Queue
	f.Var((*daysFlag)(&o.ServiceTime), "service-time", "model a queue: mean time of a request at a worker, such as 50ms")
	f.IntVar(&o.Workers, "workers", 1, "requests or tasks that an instance works on at once")
	f.Var((*daysFlag)(&o.Latency), "latency", "count the minutes in which requests take longer, such as 300ms")
	f.Var((*daysFlag)(&o.ClientTimeout), "client-timeout",
		"time after which a client gives up; adds the column FAILED (default 10s, or twice --latency if that is more)")
	f.IntVar(&o.MaxConnections, "max-connections", 0,
		"workers that a database takes; the others fail their requests; adds the column FAILED (default: any number)")
	f.Float64Var(&o.Percentile, "percentile", autoscaling.DefaultPercentile, "percentile that must meet --latency")
}

// checkQueueFlags takes the load as requests per second, unless a flag scales it.
func (s *simulation) checkQueueFlags(c *call) (setsCapacity bool, err error) {
	given, o := c.command.Flags().Changed, &s.model.Queue
	flags := []string{"service-time", "workers", "latency", "percentile", "client-timeout", "max-connections"}
	if o.ServiceTime == 0 && slices.ContainsFunc(flags, given) {
		return false, errors.New("the model with a queue needs a --service-time above 0, such as 50ms")
	}
	if given("client-timeout") && o.ClientTimeout == 0 {
		return false, errors.New("--client-timeout must be above 0")
	}
	o.Balanced = o.ServiceTime > 0
	if setsCapacity = o.ServiceTime > 0 && !given("peak") && !given("capacity"); setsCapacity {
		s.model.Capacity = o.Throughput()
	}
	return setsCapacity, nil
}

func withQueueColumn(rows [][]string, results []simulate.Result) [][]string {
	if results[0].SlowMinutesPercent == nil {
		return rows
	}
	rows[0] = append(rows[0], "SLOW-MINUTES")
	for n, r := range results {
		rows[n+1] = append(rows[n+1], percentText(*r.SlowMinutesPercent))
	}
	return rows
}

// withFailedColumn leaves the table as it is without a flag that asks for it, since programs may read it.
func (s *simulation) withFailedColumn(rows [][]string, results []simulate.Result) [][]string {
	if s.model.Queue.ClientTimeout == 0 && s.model.Queue.MaxConnections == 0 {
		return rows
	}
	rows[0] = append(rows[0], "FAILED")
	for n, r := range results {
		rows[n+1] = append(rows[n+1], percentText(*r.FailedPercent))
	}
	return rows
}
