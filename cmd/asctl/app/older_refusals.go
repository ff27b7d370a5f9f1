package app

import (
	"regexp"

	"github.com/asctl/as/cmd/asctl/client"
)

// hookInRefusal matches the sentences of a server that does not know state level 7, which no longer change.
var hookInRefusal = regexp.MustCompile(`hook (?:\S+/)?(\S+) (?:cannot run|runs its jobs in group)`)

// RefusingHook returns the id of the hook for whose job a request was refused, or "".
func RefusingHook(err error) string {
	if id := client.Info(err).GetMetadata()["hook"]; id != "" || err == nil {
		return id
	}
	if match := hookInRefusal.FindStringSubmatch(err.Error()); match != nil {
		return match[1]
	}
	return ""
}
