// Package story tests lifecycle, upkeep, reports and control with commands in words, such
// as "set-desired web 5". The commands, their results and the events that they emit make
// scripts with golden output, see the testdata of package control.
package story

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/fsm"
)

// FirstDifference returns the first lines that differ, for a test's message.
func FirstDifference(want, got string) string {
	w, g := strings.Split(want, "\n"), strings.Split(got, "\n")
	for n := range max(len(w), len(g)) {
		if n >= len(w) || n >= len(g) || w[n] != g[n] {
			return fmt.Sprintf("line %d:\n  was %s\n  is  %s", n+1, strings.Join(w[min(n, len(w)):min(n+3, len(w))], "\n      "), strings.Join(g[min(n, len(g)):min(n+3, len(g))], "\n      "))
		}
	}
	return ""
}

// Retell runs a script and returns it with the present results.
func Retell(script string) string {
	s := &Story{World: controltest.New()}
	for line := range strings.Lines(script) {
		line = strings.TrimSuffix(line, "\n")
		switch {
		case strings.HasPrefix(line, "> "):
			fmt.Fprintln(&s.Out, line)
			s.Seen = s.View().LastEvent()
			s.Exec(line[2:])
			s.Events()
		case strings.HasPrefix(line, "#"), line == "":
			fmt.Fprintln(&s.Out, line)
		}
	}
	return s.Out.String()
}

// Story is a world that runs commands in words.
type Story struct {
	*controltest.World
	Out  strings.Builder
	Seen uint64
}

// args are the words of a command: those alone, and those with a value.
type args struct {
	words []string
	named map[string]string
}

func fields(line string) args {
	a := args{named: map[string]string{}}
	for _, w := range strings.Fields(line) {
		if k, v, ok := strings.Cut(w, "="); ok {
			a.named[k] = strings.ReplaceAll(v, "~", " ")
		} else {
			a.words = append(a.words, w)
		}
	}
	return a
}

func (a args) Word(n int) string {
	if n < len(a.words) {
		return a.words[n]
	}
	return ""
}

func (a args) has(word string) bool { return slices.Contains(a.words, word) }

func (a args) number(name string, otherwise int32) int32 {
	if v, ok := a.named[name]; ok {
		return number(v)
	}
	return otherwise
}

func number(s string) int32 {
	n, err := strconv.Atoi(s)
	if err != nil {
		panic(err)
	}
	return int32(n)
}

func (a args) duration(name string, otherwise time.Duration) time.Duration {
	if v, ok := a.named[name]; ok {
		return duration(v)
	}
	return otherwise
}

func duration(s string) time.Duration {
	d, err := time.ParseDuration(s)
	if err != nil {
		panic(err)
	}
	return d
}

func (a args) list(name string) []string {
	if a.named[name] == "" {
		return nil
	}
	return strings.Split(a.named[name], ",")
}

func (a args) caller() control.Caller {
	return control.Caller{Principal: a.named["by"], RequestID: a.named["request"]}
}

func (a args) group() control.GroupName {
	return control.GroupName{Namespace: "default", ID: a.Word(1)}
}

func (a args) child() control.ChildName {
	group, id, _ := strings.Cut(a.Word(1), "/")
	return control.ChildName{Namespace: "default", Group: group, ID: id}
}

func (a args) parent() control.GroupName {
	return control.GroupName{Namespace: "default", ID: a.child().Group}
}

func (a args) meta() control.NewMeta { return control.NewMeta{ID: a.child().ID} }

// exec runs a command in one transaction, except commands that need several.
func (s *Story) exec(a args) {
	switch a.Word(0) {
	case "drive":
		s.Drive()
		return
	case "step":
		s.Step()
		return
	case "advance":
		s.Advance(duration(a.Word(1)))
		return
	case "break":
		s.LaunchFails = func(*autoscaling.Instance) string { return a.named["error"] }
		return
	case "mend":
		s.LaunchFails = nil
		return
	case "pool":
		s.Platform.Pools[a.Word(1)] = assess.PoolStatus{Problem: note.Text(a.named["problem"]), HasHealthCheck: !a.has("unchecked")}
		return
	case "instances":
		s.instances(a.Word(1))
		return
	case "full", "roomy":
		s.ZoneFull[a.Word(1)] = a.Word(0) == "full"
		return
	case "victims":
		s.victims(a)
		return
	case "expire":
		s.Expire()
		return
	case "actions":
		s.actions(a.Word(1))
		return
	case "machine", "released", "entries", "list":
		s.member(a)
		return
	case "gone":
		if i := s.View().FindInstance(autoscaling.InstanceID(Long(a.Word(1)))); i != nil {
			s.Gone(i)
		}
		return
	}
	var answer string
	err := s.Do(func(tx *fsm.Tx) error {
		var err error
		answer, err = s.command(tx, a)
		return err
	})
	if err != nil {
		fmt.Fprintln(&s.Out, "!", Describe(err))
	} else if answer != "" {
		fmt.Fprintln(&s.Out, "=", answer)
	}
}

// Describe returns an error in words, with its reason.
func Describe(err error) string {
	e, ok := err.(*autoscaling.Error)
	if !ok {
		panic(err) // no caller did that
	}
	text := string(e.Reason) + ": " + e.Message
	if e.RetryAfter > 0 {
		text += fmt.Sprintf(" (again in %s)", e.RetryAfter)
	}
	return text
}

// activity describes an activity; for a refusal it returns the error that the caller gets.
func activity(a *autoscaling.Activity, err error) (string, error) {
	if err != nil {
		return "", err
	}
	text := fmt.Sprintf("activity %d: %s %s %d → %d", a.ID, a.Kind, a.Status, a.From, a.To)
	if a.Launches > 0 {
		text += fmt.Sprintf(", %d launched", a.Launches)
	}
	if a.Removals > 0 {
		text += fmt.Sprintf(", %d removed", a.Removals)
	}
	for _, n := range a.Notes {
		text += "; " + n.String()
	}
	if refused := control.RefusalError(a); refused != nil {
		text += fmt.Sprintf(", %s, %d times", Describe(refused), a.Repeats)
	}
	return text, nil
}

func group(g *autoscaling.Group, err error) (string, error) {
	if err != nil {
		return "", err
	}
	text := fmt.Sprintf("group %s: %s %d/%d/%d etag %s", g.ID, g.State, g.Min, g.Desired, g.Max, g.Etag())
	for _, c := range g.Conditions {
		text += " " + string(c.Type)
	}
	return text, nil
}

func (s *Story) instances(id string) {
	g := s.Group(id)
	for i := range s.View().Instances(g.UID) {
		fmt.Fprintf(&s.Out, "= %s %s %s", Short(i.ID), i.State, i.Zone)
		if i.Protected {
			fmt.Fprint(&s.Out, " protected")
		}
		fmt.Fprintln(&s.Out)
	}
}

// Events prints the events that the command emitted.
func (s *Story) Events() {
	for e := range s.View().Events(s.Seen) {
		fmt.Fprintf(&s.Out, "  +%s %s", e.Time.Sub(controltest.Start), e.Type)
		if e.Activity != 0 {
			fmt.Fprintf(&s.Out, " #%d", e.Activity)
		}
		if e.Instance != "" {
			fmt.Fprintf(&s.Out, " %s %s", Short(e.Instance), e.State)
		}
		if e.Step != autoscaling.StepNone {
			fmt.Fprintf(&s.Out, "/%s", e.Step)
		}
		for _, word := range []string{e.Subject, e.Message.String()} {
			if word != "" {
				fmt.Fprintf(&s.Out, " %s", shorten(word))
			}
		}
		fmt.Fprintln(&s.Out)
	}
}

// Short returns a counted instance id without its zeros: i1, i2, …
func Short(id autoscaling.InstanceID) string {
	return "i" + strings.TrimLeft(string(id[2:]), "0")
}

func shorten(text string) string {
	for strings.Contains(text, "-0") && (strings.Contains(text, "i-0") || strings.Contains(text, "m-0")) {
		text = strings.NewReplacer("i-0", "i-", "m-0", "m-").Replace(text)
	}
	return text
}

// Long returns the instance id that Short shortened.
func Long(id string) string {
	return "i-" + strings.Repeat("0", 18-len(id)) + id[1:]
}
