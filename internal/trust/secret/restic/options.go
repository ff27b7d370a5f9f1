package restic

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	optionPattern = regexp.MustCompile(`^(([a-z0-9]+)\.[a-z0-9-]+)=[\w.:/-]+$`)
	// ownOptions are those that AS sets, or that restic refuses beside them.
	ownOptions = []string{"s3.retries", "sftp.args", "sftp.command"}
)

// ParseOptions returns restic's extended options for a location, from a list with commas.
func ParseOptions(location, list string) (options []string, _ error) {
	if list == "" {
		return nil, nil
	}
	backend, _, _ := strings.Cut(location, ":")
	isSet := map[string]bool{}
	for i, option := range strings.Split(list, ",") {
		match := optionPattern.FindStringSubmatch(strings.TrimSpace(option))
		switch {
		case match == nil:
			return nil, fmt.Errorf("option %d must be KIND.NAME=VALUE, such as s3.bucket-lookup=dns", i+1)
		case match[2] != backend: // restic would ignore it
			return nil, fmt.Errorf("option %d is for another kind of repository than %s", i+1, backend)
		case slices.Contains(ownOptions, match[1]):
			return nil, fmt.Errorf("remove %s: AS decides that itself", match[1])
		case isSet[match[1]]:
			return nil, fmt.Errorf("option %d has the name of an earlier one: remove one of them", i+1)
		}
		isSet[match[1]] = true
		options = append(options, match[0])
	}
	return options, nil
}
