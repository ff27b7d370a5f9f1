package tier

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// ProgramsVariable names the environment variable with the programs that the running part installs, and their Debian
// packages, separated by white space.
const ProgramsVariable = "AS_PROGRAMS"

// CheckNamed returns an error if the running part installs neither the program nor one of the packages that have it.
// The part would fail on a fresh machine, whatever this one has. A plain "go test" may use any program.
func CheckNamed(program string, packages ...string) error {
	named, isInPart := os.LookupEnv(ProgramsVariable)
	if !isInPart {
		return nil
	}
	for name := range strings.FieldsSeq(named) {
		if name == program || slices.Contains(packages, name) {
			return nil
		}
	}
	return fmt.Errorf("this test needs %s, which its part does not name: add it to the part's programs in tools/suite", program)
}

// NeedNamed fails the test with the error of CheckNamed.
func NeedNamed(t testing.TB, program string, packages ...string) {
	t.Helper()
	if err := CheckNamed(program, packages...); err != nil {
		t.Fatal(err)
	}
}
