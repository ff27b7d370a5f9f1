package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// checkOnly fails if --only has a name that selects no measurement, since the run would pass without it.
func checkOnly(only map[string]bool, known []string) error {
	for _, name := range slices.Sorted(maps.Keys(only)) {
		if !slices.Contains(known, name) {
			choices := slices.Compact(slices.Sorted(slices.Values(known)))
			return fmt.Errorf("--only: there is no measurement %q; choose from %s", name, strings.Join(choices, ", "))
		}
	}
	return nil
}
