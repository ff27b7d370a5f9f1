package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/manifest"
)

// report collects refusals and warnings.
type report struct {
	redact   func(string) string
	problems manifest.Problems
	warnings []*warning
}

// warning is one text for all the subjects that it concerns, so that ten services with the same key take one line.
type warning struct {
	at       Position
	subjects []string
	text     string
}

func (r *report) refuse(at Position, format string, args ...any) {
	message := r.redact(fmt.Sprintf(format, args...))
	r.problems = append(r.problems, &manifest.Problem{File: at.File, Line: at.Line, Message: message})
}

// warn adds a warning. subject may be empty.
func (r *report) warn(at Position, subject, text string) {
	i := slices.IndexFunc(r.warnings, func(w *warning) bool { return w.text == text })
	if i < 0 {
		i = len(r.warnings)
		r.warnings = append(r.warnings, &warning{at: at, text: text})
	}
	w := r.warnings[i]
	if at.File == w.at.File && at.Line < w.at.Line {
		w.at = at
	}
	if subject != "" && !slices.Contains(w.subjects, subject) {
		w.subjects = append(w.subjects, subject)
	}
}

func (r *report) sortedProblems() manifest.Problems {
	slices.SortStableFunc(r.problems, func(a, b *manifest.Problem) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return slices.CompactFunc(r.problems, func(a, b *manifest.Problem) bool { return *a == *b })
}

func (r *report) sortedWarnings() []string {
	slices.SortStableFunc(r.warnings, func(a, b *warning) int {
		return cmp.Or(cmp.Compare(a.at.File, b.at.File), cmp.Compare(a.at.Line, b.at.Line))
	})
	var lines []string
	for _, w := range r.warnings {
		text := w.text
		if len(w.subjects) > 0 {
			text = strings.Join(w.subjects, ", ") + ": " + text
		}
		lines = append(lines, w.at.String()+": "+r.redact(text))
	}
	return lines
}

// at returns the path of a key below a service.
func at(path ...string) []string { return path }

// refuse names the variables that the key lacks. They are often the cause, and no warning is printed with a refusal.
func (s *service) refuse(path []string, format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	if unset := valueOf(s.origin.Find(path...)).Unset; len(unset) > 0 {
		message += " (not set: " + strings.Join(sortedSet(unset), ", ") + ")"
	}
	s.t.refuse(s.origin.Position(path...), "%s: %s", s.Name, message)
}

func (s *service) warn(path []string, format string, args ...any) {
	s.t.warn(s.origin.Position(path...), s.Name, fmt.Sprintf(format, args...))
}
