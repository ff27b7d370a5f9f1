package dialects

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/asctl/as/internal/autoscaling"
)

// Clients of a cloud's API send members (request parameters) that AS cannot act on, such as CpuOptions. Ignoring them could hide
// that a disk is not encrypted, so the request is refused, with all such members named at once. Two struct tags make exceptions:
// "only" lists the values that AS supports, and "keep" gives the member a name that an operator may put into the setting
// dialects.keep-without-effect. AS then stores and returns the member without acting on it.

// maxNamed bounds the members that one refusal names.
const maxNamed = 50

// supports reports whether a request may give this member the value. keep has the names in dialects.keep-without-effect.
func (f field) supports(value any, keep []string) bool {
	if f.keep == "" && len(f.only) == 0 {
		return true
	}
	text, _ := scalar(value)
	return isEmpty(value) || slices.Contains(f.only, text) || slices.Contains(keep, f.keep)
}

// unsupportedMembers collects what a request cannot have, so that its sender learns all of it in one attempt.
type unsupportedMembers struct {
	paths    []string
	keepable []string // the names in Config.KeepWithoutEffect that would let some of them in
}

// add notes a member. An unknown one has the zero field.
func (u *unsupportedMembers) add(path string, f field) {
	path = fmt.Sprintf("%.200s", path)
	if len(f.only) > 0 {
		path += " other than " + strings.Join(f.only, " or ")
	}
	u.paths = append(u.paths, path)
	if f.keep != "" && !slices.Contains(u.keepable, f.keep) {
		u.keepable = append(u.keepable, f.keep)
	}
}

func (u *unsupportedMembers) err() error {
	var message string
	switch n := len(u.paths); {
	case n == 0:
		return nil
	case n == 1:
		message = u.paths[0] + " is not supported"
	case n <= maxNamed:
		message = strings.Join(u.paths[:n-1], ", ") + " and " + u.paths[n-1] + " are not supported"
	default:
		message = fmt.Sprintf("%s and %d more are not supported", strings.Join(u.paths[:maxNamed], ", "), n-maxNamed)
	}
	if len(u.keepable) > 0 {
		message += fmt.Sprintf("; AS stores and returns [%s] without acting on them if the nodes list them in dialects.keep-without-effect",
			strings.Join(u.keepable, ", "))
	}
	return Errorf(autoscaling.InvalidArgument, "%s", message)
}

// Keepable returns the names that Config.KeepWithoutEffect can have, sorted.
func Keepable(dialects ...*Dialect) []string {
	var names []string
	for _, d := range dialects {
		for _, o := range d.Operations {
			names = append(names, keepableIn(o.in)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func keepableIn(t reflect.Type) (names []string) {
	for _, f := range fieldsOf(innermost(t)) {
		if f.keep != "" {
			names = append(names, f.keep)
		}
		names = append(names, keepableIn(f.typ)...)
	}
	return names
}
