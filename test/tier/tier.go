// Package tier says which target runs a test. The test's first statement calls Long, Real or Soak, and a test without
// such a call is a unit test. tools/suite reads these statements to select tests, so the names of parts are literals.
//
// A plain "go test" runs all tiers but soak, and also those soak tests that its -run selects.
package tier

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"
)

// Variable names the environment variable with the tiers and the parts of soak that run, separated by commas.
const Variable = "AS_TIERS"

// Elsewhere is the message of a test that another target runs. Such a test does not count as skipped.
const Elsewhere = "this test belongs to another tier"

// Long marks a test that needs only Go, but takes long to compile or to run. The named parts of soak run it again,
// with more cases.
func Long(t testing.TB, parts ...string) {
	t.Helper()
	if !isManual() {
		skipUnlessIn(t, append(parts, "long"))
	}
}

// Real marks a test that needs root, an outside program or a cluster of processes. The named parts of soak run it
// again, with more cases.
func Real(t testing.TB, parts ...string) {
	t.Helper()
	if !isManual() {
		skipUnlessIn(t, append(parts, "real"))
	}
}

// Soak marks a test that only the named parts of soak run. It can also mark a subtest, if the test names the part.
func Soak(t testing.TB, part string, others ...string) {
	t.Helper()
	isNamed := isManual() && flag.Lookup("test.run").Value.String() != ""
	if !isNamed {
		skipUnlessIn(t, append(others, part))
	}
}

// In reports whether the tier, or the part of soak, is running.
func In(name string) bool {
	return slices.Contains(strings.Split(os.Getenv(Variable), ","), name)
}

// HasOnlyGo reports whether the running target must pass without root and without outside programs.
func HasOnlyGo() bool {
	runsPureTests := In("unit") || In("long")
	return runsPureTests && !In("real")
}

func isManual() bool { return os.Getenv(Variable) == "" }

func skipUnlessIn(t testing.TB, names []string) {
	t.Helper()
	if !slices.ContainsFunc(names, In) {
		t.Skipf("%s: %s", Elsewhere, strings.Join(names, ", "))
	}
}
