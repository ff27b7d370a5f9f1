package contracttest

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

// WantError ends the test unless the error has the class. It must have each of the words.
func WantError(t testing.TB, err error, class providers.Class, words ...string) {
	t.Helper()
	if err == nil || providers.ClassOf(err) != class {
		t.Fatalf("error %v is %s, want %s", err, providers.ClassOf(err), class)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("error %q does not have %q", err, word)
		}
	}
}

// NeedProgram skips a test without the program, which a Debian package has. In CI and soak, that fails the target,
// and so does a program that the running part does not name.
func NeedProgram(t testing.TB, program, debianPackage string) {
	t.Helper()
	if tier.HasOnlyGo() {
		t.Fatalf("this test runs %s, so its first line must be tier.Real or tier.Soak", program)
	}
	tier.NeedNamed(t, program, debianPackage)
	if _, err := exec.LookPath(program); err == nil {
		return
	}
	t.Skipf("NOT TESTED: %s is not installed (tools/install.sh %s)", program, debianPackage)
}
