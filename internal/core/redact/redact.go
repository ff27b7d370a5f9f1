// Package redact hides the credentials that specifications have in the clear, such as a token in a health path. A
// namespace declares them as the lines of secrets whose ids have Marker. So it does not matter which field has a value,
// nor whether a field still has it.
package redact

import (
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/fsm"
)

// Marker is in the id of each secret that declares credentials.
const Marker = "-in-command"

// minHidden is the length of the shortest value that is hidden. A shorter one would garble other words.
const minHidden = 6

// Opener returns the value of a sealed secret.
type Opener = func(name, keyID string, sealed []byte) (string, error)

// Redactor serves one view of the state, and one goroutine. It opens the secrets of a namespace once.
type Redactor struct {
	state fsm.Reader
	open  Opener
	forms map[string][]string // by namespace, the longest first
}

// New returns a Redactor. If open is nil, it hides nothing.
func New(state fsm.Reader, open Opener) *Redactor {
	return &Redactor{state: state, open: open, forms: map[string][]string{}}
}

// Hides reports whether the namespace declares any credential.
func (r *Redactor) Hides(namespace string) bool { return len(r.formsIn(namespace)) > 0 }

// Text returns a message with *** in the place of the namespace's credentials.
func (r *Redactor) Text(namespace, message string) string {
	if message == "" {
		return ""
	}
	for _, form := range r.formsIn(namespace) {
		message = strings.ReplaceAll(message, form, "***")
	}
	return message
}

// Each is Text for several messages, in place.
func (r *Redactor) Each(namespace string, messages ...*string) {
	for _, message := range messages {
		*message = r.Text(namespace, *message)
	}
}

// Note is Text for a note. One without a credential keeps its code and its values.
func (r *Redactor) Note(namespace string, n note.Note) note.Note {
	text := n.String()
	if shown := r.Text(namespace, text); shown != text {
		return note.Text(shown)
	}
	return n
}

// Event returns the event as it may be shown. A detail of one word is an id or a number for programs, and stays.
func (r *Redactor) Event(e *autoscaling.Event) *autoscaling.Event {
	if !r.Hides(e.Namespace) {
		return e
	}
	shown := *e
	shown.Message = r.Note(e.Namespace, e.Message)
	shown.Details = slices.Clone(e.Details)
	for n, detail := range e.Details {
		if strings.Contains(detail.Value, " ") {
			shown.Details[n].Value = r.Text(e.Namespace, detail.Value)
		}
	}
	return &shown
}

// Delivery is Event for an event on its way to a target.
func (r *Redactor) Delivery(d *autoscaling.Delivery) *autoscaling.Delivery {
	e := r.Event(&autoscaling.Event{Namespace: d.Namespace, Message: d.Message, Details: d.Details})
	shown := *d
	shown.Message = e.Message
	shown.Details = e.Details
	return &shown
}

func (r *Redactor) formsIn(namespace string) []string {
	forms, isKnown := r.forms[namespace]
	if isKnown || namespace == "" || r.open == nil {
		return forms
	}
	for s := range r.state.Secrets(namespace) {
		if !strings.Contains(s.ID, Marker) {
			continue
		}
		values, _ := r.open(autoscaling.SecretResource(namespace, s.ID), s.KeyID, s.Sealed) // a node without the key cannot mask
		for value := range strings.Lines(values) {
			forms = append(forms, formsOf(strings.TrimSpace(value))...)
		}
	}
	forms = slices.DeleteFunc(forms, func(form string) bool { return r.isInName(namespace, form) })
	slices.SortStableFunc(forms, func(a, b string) int { return len(b) - len(a) })
	r.forms[namespace] = slices.Compact(forms)
	return r.forms[namespace]
}

// isInName reports whether the id of the namespace or of one of its groups has the text, as with the user postgres. Each
// viewer sees those ids, and the commands of remedies need them.
func (r *Redactor) isInName(namespace, text string) bool {
	for g := range r.state.Groups(namespace) {
		if strings.Contains(g.ID, text) {
			return true
		}
	}
	return strings.Contains(namespace, text)
}

// formsOf returns the ways in which messages spell a value. It spares those that the commands of remedies need.
func formsOf(value string) []string {
	lower := strings.ToLower(value)
	_, err := netip.ParseAddr(value)
	isInRemedies := err == nil || lower == "secret" || lower == "password"
	if len(value) < minHidden || isInRemedies {
		return nil
	}
	quoted := strconv.Quote(value)
	return []string{value, quoted[1 : len(quoted)-1], url.PathEscape(value), url.QueryEscape(value), lower}
}
