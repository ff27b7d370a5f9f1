package explain

import (
	"regexp"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// A host group works for the groups of all namespaces, and its records say for which. Its readers may not see them all.

// fullGroupName matches how notes name a group that may be of another namespace.
var fullGroupName = regexp.MustCompile(`\b[Gg]roup ([a-z0-9][-a-z0-9]*)/([a-z0-9][-a-z0-9]*)`)

// NamesGroups reports whether HideGroups may change the text.
func NamesGroups(text string) bool {
	return strings.Contains(text, "roup ") && strings.Contains(text, "/") && fullGroupName.MatchString(text)
}

// HideGroups takes the names of the groups out of a text that its reader does not see. sees takes a full name.
func HideGroups(text string, sees func(group string) bool) string {
	if !NamesGroups(text) {
		return text
	}
	return fullGroupName.ReplaceAllStringFunc(text, func(words string) string {
		word, name, _ := strings.Cut(words, " ")
		namespace, id, _ := strings.Cut(name, "/")
		if sees(autoscaling.GroupResource(namespace, id)) {
			return words
		}
		return word + " (hidden)"
	})
}

// HideGroups takes out what the explanation tells of groups that its reader does not see.
func (e *Explanation) HideGroups(sees func(group string) bool) {
	isHidden := func(group string) bool { return !sees(group) }
	e.Summary = HideGroups(e.Summary, sees)
	for n := range e.Overview {
		e.Overview[n] = HideGroups(e.Overview[n], sees)
	}
	e.Advice = HideGroups(e.Advice, sees)
	for n := range e.Statements {
		s := &e.Statements[n]
		if slices.ContainsFunc(s.guests, isHidden) {
			s.Text = s.brief
		}
		s.Text = HideGroups(s.Text, sees)
	}
}

// HideGroups takes out what the finding tells of groups that its reader does not see. A cause that names one may also
// quote its instances and errors.
func (f *Finding) HideGroups(sees func(group string) bool) {
	f.Problem = HideGroups(f.Problem, sees)
	f.Next = HideGroups(f.Next, sees)
	if HideGroups(f.Cause, sees) != f.Cause {
		f.Cause = "The cause lies with a group that you may not see."
	}
}

// addAboutGuests adds a statement that may tell of the instances, jobs and volumes on the host. Readers who do not see
// all of their groups get brief.
func (t *explainer) addAboutGuests(topic Topic, h *autoscaling.Host, brief, text string) {
	if text == "" {
		return
	}
	s := Statement{Topic: topic, Text: sentence(text), brief: sentence(brief + "; groups that you may not see use it")}
	for g := range t.Groups("") {
		_, own := t.HostUse(g.UID, h.Provider, h.ID)
		if own.Instances > 0 || VolumeBlocker(t.Reader, g, h.Provider, h.ID) != "" {
			s.guests = append(s.guests, autoscaling.GroupResource(g.Namespace, g.ID))
		}
	}
	for _, j := range t.JobsOnHost(h.Provider, h.ID) {
		g := t.Group(j.Group)
		s.guests = append(s.guests, autoscaling.GroupResource(g.Namespace, g.ID))
	}
	t.statements = append(t.statements, s)
}
