package setup_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// TestDebian13Incus runs the tests that need LXD on a host that has Incus instead. It leaves out those whose guests
// need cloud-init: in the image of lxdtest, their services do not start there.
func TestDebian13Incus(t *testing.T) {
	tier.Soak(t, "debian13")
	s := newDebian13Site(t)
	contracttest.NeedProgram(t, "busybox", "busybox-static")
	host := s.booted(s.BootDebian13(s.Context(), 1))[0]
	s.must(host.Install(s.Context(), "incus-base", "incus-client", "dnsmasq-base", "docker.io", "docker-cli"))
	s.Log("Incus", s.on(host, "incus --version"))
	// The kernel gives an unprivileged container a /proc only if nothing hides a part of the host's.
	s.on(host, "umount /proc/meminfo; mkdir -p /srv/examples /srv/test/clouds")
	busybox, err := exec.LookPath("busybox")
	s.must(err)
	s.must(host.Copy(busybox, "/usr/bin/busybox"))
	s.must(host.Copy(programs(t).Asctl, "/srv"))
	s.must(host.Copy(programs(t).Asserver, "/srv"))
	s.must(host.Copy("../../examples/incus.yaml", "/srv/examples"))

	for _, tests := range []struct{ name, directory, functions string }{
		{"provider", "../../internal/providers/compute/incus", "TestContract TestLXD"},
		{"clusters", "../clouds", "TestIncusSurvivesFaults TestIncusExplainsErrors"},
	} {
		s.try(tests.name, func(s *site) {
			program := s.TempDir() + "/" + tests.name
			compile := exec.CommandContext(s.Context(), "go", "test", "-c", "-vet=off", "-o", program, tests.directory)
			compile.Env = append(compile.Environ(), "CGO_ENABLED=0")
			if output, err := compile.CombinedOutput(); err != nil {
				s.Fatalf("%s: %v: %s", compile, err, output)
			}
			s.must(host.Copy(program, "/srv"))
			functions := strings.Fields(tests.functions)
			pattern := "^(" + strings.Join(functions, "|") + ")$"
			// As a service, it is in the host's cgroups, which Incus needs for limits.
			output, err := host.Run(s.Context(), `cd /srv/test/clouds
				systemd-run --pipe --same-dir -p Delegate=yes -p TasksMax=infinity -E HOME=/root -E AS_BINARIES=/srv \
					"/srv/$1" -test.v -test.timeout 10m -test.run "$2"`, tests.name, pattern)
			s.must(err)
			s.Log(output)
			for _, function := range functions {
				s.match(output, "--- PASS: "+function+" ")
			}
			if strings.Contains(output, "NOT TESTED") {
				s.Error("the host lacks a program")
			}
		})
	}
}
