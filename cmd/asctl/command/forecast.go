package command

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/plot"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func forecastVerb() verb {
	var group string
	name := argument{label: "GROUP|GROUP/RULE", complete: completeNames(resource.Groups)}
	name.read = func(c *call, words []string) error {
		if strings.Contains(words[0], "/rules/") || strings.Count(words[0], "/") == 1 {
			return nameIn("name", resource.Rules).read(c, words)
		}
		return nameTo(resource.Groups, &group).read(c, words)
	}
	return verb{
		name: "forecast", short: "Show the load of the last day, and what a predictive rule expects for the next one",
		long: "The profile is the mean load at the same time of earlier days. Loads are totals over all instances, in the\n" +
			"unit of the rule's metric. A terminal shows a plot, or the numbers with -o table.",
		examples: []string{"forecast web", "forecast web/cpu -o json"},
		method:   "ForecastRule", args: []argument{name}, stale: true,
		run: func(ctx context.Context, c *call) (err error) {
			r := c.request.(*pb.ForecastRuleRequest)
			r.Consistency = c.consistency()
			if group != "" {
				if r.Name, err = predictiveRuleOf(ctx, c, group); err != nil {
					return err
				}
			}
			forecast, err := c.Call(ctx, "ForecastRule", r)
			if err != nil {
				return err
			}
			return showForecast(c, r.Name, forecast.(*pb.ForecastRuleResponse))
		},
	}
}

// predictiveRuleOf returns the full name of the group's only enabled predictive rule.
func predictiveRuleOf(ctx context.Context, c *call, group string) (string, error) {
	conn, err := c.Connect()
	if err != nil {
		return "", err
	}
	_, rules, err := resource.Rules.List(ctx, conn, resource.Query{Parent: group, Consistency: c.consistency()}, 0)
	if err != nil {
		return "", err
	}
	var names, short []string
	for _, m := range rules {
		rule := m.(*pb.Rule)
		predicts := rule.GetTargetTracking().GetPredictive() || rule.GetLatency() != nil
		if rule.GetEnabled() && predicts {
			names, short = append(names, rule.Name), append(short, resource.ShortName(rule.Name))
		}
	}
	switch len(names) {
	case 0:
		return "", app.Exit{Code: app.ExitNotFound, Err: fmt.Errorf(
			"group %s has no enabled predictive rule: create one with 'asctl rule create --target'", resource.ShortName(group))}
	case 1:
		return names[0], nil
	}
	return "", app.Usagef("group %s has several predictive rules: name one of %s", resource.ShortName(group), strings.Join(short, ", "))
}

type forecastSlot = pb.ForecastRuleResponse_Slot

func showForecast(c *call, rule string, f *pb.ForecastRuleResponse) error {
	if c.AsDocument() {
		return c.Printer().One(f, nil)
	}
	if !showsPlots(c) || len(f.Slots) < 2 {
		err := c.Printer().List(f, resource.ItemsIn(f), forecastColumns)
		if err == nil {
			c.Note("%s", describeExceeded(f))
		}
		return err
	}
	series := []plot.Series{{Name: "load"}, {Name: "profile"}, {Name: "profile + reserve"}}
	for _, s := range f.Slots {
		for i, v := range []float64{orGap(s.Load), orGap(s.Profile), orGap(s.Profile) + orGap(s.Reserve)} {
			series[i].Values = append(series[i].Values, v)
		}
	}
	start := f.Slots[0].GetTime().AsTime()
	text := plot.Terminal(plotOptions(c, start, f.Slots[1].GetTime().AsTime().Sub(start)), series...)
	if text == "" {
		c.Note("rule %s has recorded no load yet: it does so every 5 minutes while it has data", resource.ShortName(rule))
		return nil
	}
	_, err := fmt.Fprintf(c.Out, "Total load of rule %s, from a day ago to a day ahead\n\n%s\n%s\n",
		resource.ShortName(rule), text, describeExceeded(f))
	return err
}

func describeExceeded(f *pb.ForecastRuleResponse) string {
	if f.ExceededPercent == nil {
		return "The rule needs more than a day of load to compare it with a profile."
	}
	return fmt.Sprintf("In the last day, load exceeded profile and reserve %.1f %% of the time.", *f.ExceededPercent)
}

func orGap(v *float64) float64 {
	if v == nil {
		return math.NaN()
	}
	return *v
}

func roundedCell(v *float64) string {
	if v == nil {
		return ""
	}
	return rounded(*v)
}

var forecastColumns = []output.Column{
	output.Col("TIME", func(s *forecastSlot) string { return output.Time(s.Time) }),
	output.Col("LOAD", func(s *forecastSlot) string { return roundedCell(s.Load) }),
	output.Col("PROFILE", func(s *forecastSlot) string { return roundedCell(s.Profile) }),
	output.Col("RESERVE", func(s *forecastSlot) string { return roundedCell(s.Reserve) }),
}
