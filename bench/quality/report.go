package main

import (
	"fmt"
	"io"
	"math"
	"strings"
	"text/tabwriter"
)

// print writes the tables.
func (m *measurements) print(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "The baselines are models of documented behaviour, not the products.")
	if !m.quick {
		m.printSizes(w)
		m.printRatios(w)
		m.printLatency(w)
		m.printRenting(w)
		fmt.Fprintln(w, "\nA decision of a host group for 1,000 and 10,000 containers:", m.decisions)
	}
	m.printHours(w)
	m.printSingleRuns(w)
	m.printHosts(w)
	fmt.Fprintln(w, "\nThe worst case of each event\twithout it\twith it")
	for _, e := range m.events {
		fmt.Fprintf(w, "%s\t%.4g\t%.4g\n", e.name, e.without, e.measured)
	}
	fmt.Fprintln(w, "\nBar\tmeasured\tat most")
	for _, b := range m.bars() {
		verdict := "ok"
		if b.missed() {
			verdict = "MISSED"
		}
		fmt.Fprintf(w, "%s\t%.4g\t%g\t%s\n", b.name, b.measured, b.most, verdict)
	}
	return w.Flush()
}

func (m *measurements) printRatios(w io.Writer) {
	fmt.Fprintf(w, "\nInstance-hours of the rule / those of the baseline, at equal overload (geometric mean; %d cases)\n", len(m.outcomes))
	fmt.Fprintln(w, "\t"+strings.Join(columns, "\t"))
	row := func(name string, keep func(outcome) bool) {
		fmt.Fprint(w, name)
		for _, column := range columns {
			fmt.Fprintf(w, "\t%.2f", meanRatio(m.where(keep), column))
		}
		fmt.Fprintln(w)
	}
	for _, t := range m.traces {
		row(t.name, func(o outcome) bool { return o.trace == t.name })
	}
	for _, d := range launchTimes {
		row("launch "+d.String(), func(o outcome) bool { return o.launchTime == d })
	}
	row("all", func(outcome) bool { return true })
}

func (m *measurements) printHours(w io.Writer) {
	fmt.Fprintf(w, "\nInstance-hours for CPU, launches of %s and %g %% unserved\n", usualLaunchTime, usualLevel)
	fmt.Fprintln(w, "\t"+strings.Join(columns, "\t")+"\tAS (headroom)")
	for _, o := range m.where(outcome.isUsual) {
		fmt.Fprint(w, o.trace)
		for _, column := range columns {
			if hours := o.hours[column]; math.IsInf(hours, 1) {
				fmt.Fprint(w, "\tnever")
			} else {
				fmt.Fprintf(w, "\t%.0f", hours)
			}
		}
		fmt.Fprintf(w, "\t%.0f (%.1f)\n", o.rule.InstanceHours, *o.rule.Headroom)
	}
}

func (m *measurements) printSingleRuns(w io.Writer) {
	fmt.Fprintln(w, "\nSingle runs for the same: instance-hours / unserved % / minutes overloaded / launches")
	fmt.Fprintln(w, "\tsimple, 70 %\tHPA, 70 %\tAS, 90 %")
	for n, t := range m.traces {
		fmt.Fprint(w, t.name)
		for _, r := range m.singles[n] {
			fmt.Fprintf(w, "\t%.0f / %.3f / %.0f / %d", r.InstanceHours, r.UnservedPercent, r.OverloadedMinutes, r.Launches)
		}
		fmt.Fprintln(w)
	}
	fmt.Fprintln(w, "\nA step from 10 to 40, at 70 %\tminutes overloaded\tlargest size")
	for _, r := range m.step {
		fmt.Fprintf(w, "%s\t%g\t%d\n", r.Name, r.OverloadedMinutes, r.MaxSize)
	}
}
