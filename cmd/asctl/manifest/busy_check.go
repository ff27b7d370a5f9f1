package manifest

import "slices"

// busyForms has the paths of the forms of a busy check, each with the fields that it rules out.
var busyForms = map[string][]string{
	"busy_check.command": {"busy_check.http", "busy_check.port", "busy_check.metric"},
	"busy_check.http":    {"busy_check.command", "busy_check.metric"},
	"busy_check.metric":  {"busy_check.command", "busy_check.http", "busy_check.port"},
}

// WithOtherBusyForms completes the paths of an update, so that one form of a busy check takes the place of another.
func WithOtherBusyForms(paths []string) []string {
	all := slices.Clone(paths)
	for _, path := range paths {
		for _, other := range busyForms[path] {
			if !slices.Contains(all, other) {
				all = append(all, other)
			}
		}
	}
	return all
}
