package main

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/libvirttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

// No request may fail and no instance may be refused by the database, although the leader is killed during the scale-out.
func TestContainersBehindRealPartsServeWithoutAFailure(t *testing.T) {
	tier.Soak(t, "demos")
	needPrograms(t, map[string]string{"prometheus": "prometheus", "pg_createcluster": "postgresql"})
	if failed := failures(t, "demo-real"); failed > 0 {
		t.Errorf("%d requests failed", failed)
	}
}

// Only requests that are under way on the host that loses power may fail: hardly ever more than one.
func TestHostsAreLostAndDrainedWithoutOtherFailures(t *testing.T) {
	tier.Soak(t, "demos")
	needPrograms(t, nil)
	libvirttest.NeedGuests(t)
	if failed := failures(t, "demo-hosts"); failed > 2 {
		t.Errorf("%d requests failed", failed)
	}
}

// The demo itself fails if it leaves a machine in the cloud.
func TestHostsAreBoughtAndGivenBackWithoutAFailure(t *testing.T) {
	tier.Soak(t, "demos")
	needPrograms(t, map[string]string{"sshd": "openssh-server"})
	lxdtest.Need(t)
	if failed := failures(t, "demo-elastic"); failed > 0 {
		t.Errorf("%d requests failed", failed)
	}
}

// needPrograms skips the test if programs are missing. The demo would install them, and a test must not.
func needPrograms(t *testing.T, debian map[string]string) {
	t.Helper()
	for program, from := range map[string]string{
		"dockerd": "docker.io", "iptables": "iptables", "haproxy": "haproxy", "make": "make", "ip": "iproute2",
	} {
		contracttest.NeedProgram(t, program, from)
	}
	for program, from := range debian {
		contracttest.NeedProgram(t, program, from)
	}
	if os.Geteuid() != 0 {
		t.Skip("NOT TESTED: containers need root")
	}
}

// failures runs a demo and returns the number of requests that failed.
func failures(t *testing.T, target string) int {
	t.Helper()
	demo := exec.CommandContext(t.Context(), "make", target)
	demo.Dir = "../.."
	out, err := demo.CombinedOutput()
	count := regexp.MustCompile(`requests failed +(\d+)\n`).FindSubmatch(out)
	if err != nil || count == nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("%s", out)                           // shown if the test fails
	failed, _ := strconv.Atoi(string(count[1])) // digits
	return failed
}
