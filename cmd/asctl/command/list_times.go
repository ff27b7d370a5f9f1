package command

import (
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/cmd/asctl/resource"
)

// selectStartTimes adds --since and --until to the query's filter, if the command line has them.
func (c *call) selectStartTimes(query *resource.Query) error {
	var times []time.Time
	for _, bound := range []struct{ flag, operator string }{{"since", ">="}, {"until", "<="}} {
		if !c.command.Flags().Changed(bound.flag) {
			continue
		}
		t, err := parsePast("--"+bound.flag, c.command.Flags().Lookup(bound.flag).Value.String(), c.Now())
		if err != nil {
			return err
		}
		times = append(times, t.AsTime())
		query.Filter = andFilter(query.Filter, fmt.Sprintf("start_time %s %q", bound.operator, t.AsTime().Format(time.RFC3339Nano)))
	}
	if len(times) == 2 && times[1].Before(times[0]) {
		return errors.New("--until is before --since; for the hour before the last, use --since 2h --until 1h")
	}
	return nil
}
