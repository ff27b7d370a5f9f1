package hosttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestTestsThatRunApartShareNoAddressAndReportTheirOwnResults(t *testing.T) {
	tier.Real(t)
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: network namespaces need root")
	}
	run := exec.Command("go", "test", "-vet=off", "-count=1", "-v", "-parallel=2", "-timeout=1m", "./testdata/apart")
	run.Env = append(os.Environ(), tier.Variable+"=", "MEETING="+filepath.Join(t.TempDir(), "socket"))
	out, err := run.CombinedOutput()
	if err == nil {
		t.Error("the run passes")
	}
	if _, rest, hasPassed := strings.Cut(string(out), "PASS: TestAlone"); !hasPassed || strings.Contains(rest, "=== RUN") {
		t.Errorf("TestAlone is not the last in:\n%s", out)
	}
	for _, want := range []string{"PASS: TestWaits", "PASS: TestJoins", "the process of TestExits: exit status 3", "SKIP: TestOfSoak"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("%q is not in:\n%s", want, out)
		}
	}
}
