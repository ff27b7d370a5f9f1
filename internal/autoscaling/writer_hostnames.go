package autoscaling

import (
	"slices"
	"strings"
)

// WriterHostnames has the host name under which each exclusive group has written a volume, the latest first. It is a
// text of words such as "broker/rabbit", so that records stay comparable.
type WriterHostnames string

// Words returns one GROUP/NAME for each group.
func (w WriterHostnames) Words() []string { return strings.Fields(string(w)) }

// Names returns the distinct host names.
func (w WriterHostnames) Names() (names []string) {
	for _, word := range w.Words() {
		if _, name, _ := strings.Cut(word, "/"); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// Of returns the group's host name, or "".
func (w WriterHostnames) Of(group string) string {
	for word := range strings.FieldsSeq(string(w)) {
		if writer, name, _ := strings.Cut(word, "/"); writer == group {
			return name
		}
	}
	return ""
}

// With gives the group the name, unless that is empty.
func (w WriterHostnames) With(group, name string) WriterHostnames {
	if name == "" {
		return w
	}
	return WriterHostnames(group + "/" + name).Or(w)
}

// Or adds the older names of the groups that have none.
func (w WriterHostnames) Or(older WriterHostnames) WriterHostnames {
	words := w.Words()
	for _, word := range older.Words() {
		if group, _, _ := strings.Cut(word, "/"); w.Of(group) == "" {
			words = append(words, word)
		}
	}
	return WriterHostnames(strings.Join(words, " "))
}
