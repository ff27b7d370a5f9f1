package command

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const costCSV = "csv"

func costVerb() verb {
	var group, since, until string
	var all bool
	optional := nameTo(resource.Groups, &group)
	optional.optional = true
	return verb{
		name: "cost", short: "List the instance-hours and the cost of each group, by month or day",
		long: `Costs are kept for 400 days, also those of deleted groups. Days and months are in UTC, and the default is this month.
A billing period that has begun counts in full. UNPRICED are the hours of machines without a price, which COST omits.
-o csv writes the rows for a spreadsheet.`,
		examples: []string{"cost", "cost web --by day --since 7d", "cost -A --since 2027-01-01 --by month -o csv"},
		request:  &pb.QueryCostsRequest{},
		args:     []argument{optional},
		flags:    []resource.Field{{Flag: "by", Path: "period", Usage: "what a row covers (default month)"}},
		setup: func(c *call) {
			c.command.Annotations = map[string]string{ownFormats: costCSV}
			flags := c.command.Flags()
			flags.BoolVarP(&all, "all-namespaces", "A", false, "list the groups of all namespaces")
			flags.StringVar(&since, "since", "", "the first `day`, such as 2027-01-01 or 30d (ago)")
			flags.StringVar(&until, "until", "", "leave out this `day` and later ones")
		},
		check: func(c *call) error {
			if c.Flags.Format == output.Name {
				return errors.New("-o name is not possible: costs have no names")
			}
			if err := c.selectAllNamespaces(all, group); err != nil {
				return err
			}
			return completeCostQuery(c, group, since, until)
		},
		run: listCosts,
	}
}

func completeCostQuery(c *call, group, since, until string) (err error) {
	r := c.request.(*pb.QueryCostsRequest)
	r.Parent = c.Namespace()
	if group != "" {
		r.Parent = resource.NamespaceName(resource.NamespaceIn(group))
		r.Group = output.Last(group)
	}
	r.StartTime, err = parseDay("--since", since, c.Now())
	if err != nil {
		return err
	}
	r.EndTime, err = parseDay("--until", until, c.Now())
	return err
}

// parseDay returns the start of a day in UTC, or nil if the text is empty.
func parseDay(flag, text string, now time.Time) (*timestamppb.Timestamp, error) {
	if text == "" {
		return nil, nil
	}
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return timestamppb.New(day), nil
	}
	t, err := parsePast(flag, text, now)
	if err != nil {
		return nil, fmt.Errorf("%s: %q is neither a day, such as 2027-01-31, nor an age, such as 30d", flag, text)
	}
	return timestamppb.New(t.AsTime().Truncate(24 * time.Hour)), nil
}

func listCosts(ctx context.Context, c *call) error {
	r := c.request.(*pb.QueryCostsRequest)
	all := &pb.QueryCostsResponse{}
	for more := true; more; more = r.PageToken != "" {
		response, err := c.Call(ctx, "QueryCosts", r)
		if err != nil {
			return err
		}
		page := response.(*pb.QueryCostsResponse)
		all.Costs = append(all.Costs, page.Costs...)
		r.PageToken = page.NextPageToken
	}
	rows := make([]proto.Message, len(all.Costs))
	for n, row := range all.Costs {
		rows[n] = row
	}
	switch {
	case c.AsDocument():
		return c.Printer().List(all, rows, nil)
	case c.Flags.Format == costCSV:
		cells := output.Rows(rows, costColumns(r.Period, -1), true, c.Now())
		if c.Flags.NoHeaders {
			cells = cells[1:]
		}
		return writeCostCSV(c.Out, cells)
	case len(rows) == 0:
		c.Note("no machines found in this time")
		return nil
	}
	columns := costColumns(r.Period, 2)
	columns[0].Wide = c.Flags.Namespace != resource.AllNamespaces
	if err := c.Printer().List(all, rows, columns); err != nil {
		return err
	}
	c.Note("total: %s", totalCost(all.Costs))
	return nil
}

// costColumns shows numbers with so many decimals, or with all of them for -1.
func costColumns(period pb.QueryCostsRequest_Period, decimals int) []output.Column {
	number := func(n float64) string { return strconv.FormatFloat(n, 'f', decimals, 64) }
	start := output.Col("MONTH", func(c *pb.PeriodCost) string { return c.StartTime.AsTime().Format("2006-01") })
	if period == pb.QueryCostsRequest_DAY {
		start = output.Col("DAY", func(c *pb.PeriodCost) string { return c.StartTime.AsTime().Format(time.DateOnly) })
	}
	return []output.Column{
		output.Col("NAMESPACE", func(c *pb.PeriodCost) string { return resource.NamespaceIn(c.Group) }),
		output.Col("GROUP", func(c *pb.PeriodCost) string { return output.Last(c.Group) }),
		start,
		output.Col("HOURS", func(c *pb.PeriodCost) string { return number(c.InstanceHours) }),
		output.Col("UNPRICED", func(c *pb.PeriodCost) string { return number(c.UnpricedHours) }),
		output.Col("COST", func(c *pb.PeriodCost) string {
			if c.Amount == nil {
				return ""
			}
			return number(*c.Amount)
		}),
		output.Col("CURRENCY", (*pb.PeriodCost).GetCurrency),
	}
}

// totalCost returns words such as "1488.00 instance-hours, 74.40 EUR".
func totalCost(rows []*pb.PeriodCost) string {
	hours := 0.0
	amounts := map[string]float64{}
	for _, row := range rows {
		hours += row.InstanceHours
		if row.Amount != nil {
			amounts[row.Currency] += *row.Amount
		}
	}
	parts := []string{fmt.Sprintf("%.2f instance-hours", hours)}
	for _, currency := range slices.Sorted(maps.Keys(amounts)) {
		parts = append(parts, strings.TrimSpace(fmt.Sprintf("%.2f %s", amounts[currency], currency)))
	}
	return strings.Join(parts, ", ")
}

// writeCostCSV puts an apostrophe before each cell that a spreadsheet would take for a formula. No number is negative.
func writeCostCSV(out io.Writer, rows [][]string) error {
	for _, row := range rows {
		for n, cell := range row {
			if strings.IndexAny(strings.TrimSpace(cell), "=+-@") == 0 {
				row[n] = "'" + cell
			}
		}
	}
	return csv.NewWriter(out).WriteAll(rows)
}
