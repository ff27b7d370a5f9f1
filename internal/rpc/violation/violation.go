// Package violation says in plain words which rule of the API a value breaks.
package violation

import (
	"fmt"
	"strings"

	"buf.build/go/protovalidate"
)

// The patterns in the .proto files, and the part of them that stands for an id in the name
// of a resource.
const (
	patternNewID = "^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$"
	patternID    = "[a-z0-9-]{1,63}"
)

// Describe returns what a value must be. It puts patterns into words, and shortens the
// value and the library's phrase for a range.
func Describe(v *protovalidate.Violation) string {
	if v.Proto.GetRuleId() != "string.pattern" {
		from, to, isRange := strings.Cut(v.Proto.GetMessage(), " and less than or equal to ")
		if from, ok := strings.CutPrefix(from, "must be greater than or equal to "); ok && isRange {
			return "must be from " + from + " to " + to
		}
		return v.Proto.GetMessage()
	}
	value, isText := v.FieldValue.Interface().(string)
	pattern, known := v.RuleValue.Interface().(string)
	if !isText || !known {
		return v.Proto.GetMessage()
	}
	switch {
	case pattern == patternNewID:
		return fmt.Sprintf("%.80q must begin with a lower-case letter, end with a letter or digit, "+
			"and have at most 63 lower-case letters, digits and hyphens", value)
	case strings.Contains(pattern, "/"+patternID):
		form := strings.ReplaceAll(strings.Trim(pattern, "^$"), patternID, "ID")
		return fmt.Sprintf("%.80q must have the form %s; an ID has lower-case letters, digits and hyphens", value, form)
	}
	return v.Proto.GetMessage()
}
