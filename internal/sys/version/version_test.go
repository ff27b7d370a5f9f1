package version

import "testing"

func TestEveryBuildTellsTheNumber(t *testing.T) {
	for moduleVersion, suffix := range map[string]string{
		"":                                     "",
		"(devel)":                              "",
		"v" + Number:                           "",
		"v" + Number + "+dirty":                "+dirty",
		"v0.0.0-20261229200000-0d668c28abcd":   "+0d668c28",
		"v0.4.1-0.20261229200000-0d668c28abcd": "+0d668c28",
		"v0.0.0-20261229200000-0d668c28abcd+dirty": "+0d668c28.dirty",
	} {
		if got := ofModule(moduleVersion); got != Number+suffix {
			t.Errorf("%q gives %s, want %s", moduleVersion, got, Number+suffix)
		}
	}
}
