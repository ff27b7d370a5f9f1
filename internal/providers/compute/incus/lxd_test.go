package incus

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

var fence = providers.Fence{Cluster: "test", Incarnation: "first"}

func TestMain(m *testing.M) {
	if lxdtest.IsWanted() {
		hosttest.EnterOwnNetwork()
	}
	m.Run()
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, class providers.Class, words string) {
	t.Helper()
	if err == nil || providers.ClassOf(err) != class || !strings.Contains(err.Error(), words) {
		t.Errorf("got %s: %v; want %s: %s", providers.ClassOf(err), err, class, words)
	}
}

func tiny(instance string) providers.MachineSpec {
	return providers.MachineSpec{
		Instance: instance, Group: "namespaces/default/groups/web", Zone: "default", Image: lxdtest.Tiny,
	}
}

type lxd struct{ *lxdtest.Server }

func (l lxd) lxc(t *testing.T, words string, more ...string) string {
	t.Helper()
	out, err := l.LXC(append(strings.Fields(words), more...)...)
	check(t, err)
	return out
}

func (l lxd) open(t *testing.T, changes ...func(*Settings)) providers.Compute {
	s := &Settings{URL: l.URL()}
	s.SetDefaults()
	s.RequestsPerHour *= 10
	for _, change := range changes {
		change(s)
	}
	p, err := s.Open(providers.Dependencies{})
	check(t, err)
	return p
}

func launch(t *testing.T, p providers.Compute, spec providers.MachineSpec) (providers.Machine, error) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if m, err := p.Ensure(ctx, fence, spec); err != nil {
		return m, err
	}
	return p.Start(ctx, fence, "", spec.Instance)
}

func TestContract(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	l := lxd{lxdtest.New(t, 1)}
	contracttest.Cloud(t, func(t *testing.T) contracttest.ComputeFixture {
		if names, _ := l.Names(); len(names) > 0 {
			l.lxc(t, "delete --force", names...)
		}
		return contracttest.ComputeFixture{
			Provider: l.open(t), Spec: tiny, Machines: 3,
			Reopen:  func() providers.Compute { return l.open(t) },
			Crash:   func(instance string) { l.lxc(t, "stop --force", cloud.Name(instance)) },
			PowerOn: func(instance string) { l.lxc(t, "start", cloud.Name(instance)) },
			Outside: func() string {
				l.lxc(t, "launch tiny db -c user.label.team=shop -c user.note=mine")
				l.lxc(t, "query -X PATCH /1.0/instances/db -d", `{"description": "our database"}`)
				for deadline := time.Now().Add(time.Minute); l.lxc(t, "list db --format=csv --columns=4") == "" && time.Now().Before(deadline); {
					time.Sleep(time.Second / 10)
				}
				return "db"
			},
			Print: func(name string) string {
				l.lxc(t, "exec "+name+" -- sh -c", `printf 'first\n\033[1;31mlast\033[0m line\n' >/dev/console`)
				return "last line"
			},
			Work: func(name string) { l.lxc(t, "exec "+name+" -- busybox ping -c 1 198.18.1.1") },
			Runs: func(name string) bool { return l.lxc(t, "list --format=csv --columns=s", name) == "RUNNING" },
			Describe: func(name string) string {
				return l.lxc(t, "config show", name) + l.lxc(t, "list --format=csv --columns=p", name)
			},
			Invalid: []providers.MachineSpec{
				{}, {Image: "x", Config: []byte(`{"kvm": true}`)}, {Image: "x", CPUMillis: 500, Config: []byte(`{"vm": true}`)},
			},
		}
	})
}

func TestLXD(t *testing.T) {
	tier.Real(t)
	t.Parallel()
	l := lxd{lxdtest.New(t, 2)}
	t.Run("errors have a class and the server's words", l.errorsHaveClasses)
	t.Run("both sides of TLS must be trusted", l.needsTrust)
	t.Run("fields reach the machine, and a copy of it is foreign", l.usesFields)
	t.Run("a copy of an attached machine is foreign, and can be attached", l.attachesCopy)
	t.Run("a machine runs through a reboot", l.survivesReboot)
	t.Run("a machine that is frozen or ignores the shutdown is removed", l.removesStubborn)
}

func (l lxd) errorsHaveClasses(t *testing.T) {
	for words, change := range map[string]func(*providers.MachineSpec){
		`has no image "nope"`:                func(s *providers.MachineSpec) { s.Image = "nope" },
		"Image not provided":                 func(s *providers.MachineSpec) { s.Image = "0123456789ab" },
		"Network not found":                  func(s *providers.MachineSpec) { s.Network = "nope" },
		"Target only allowed when clustered": func(s *providers.MachineSpec) { s.Zone = "a" },
		`instance type "virtual-machine"`:    func(s *providers.MachineSpec) { s.Config = []byte(`{"vm": true}`) },
	} {
		spec := tiny("i-1")
		change(&spec)
		_, err := launch(t, l.open(t), spec)
		wantError(t, err, providers.InvalidConfiguration, words)
	}
	l.lxc(t, "project create full -c features.images=false -c features.profiles=false -c limits.instances=0")
	l.lxc(t, "profile copy default broken")
	l.lxc(t, "profile device add broken eth1 nic nictype=macvlan parent=nope")
	for _, c := range []struct {
		project, profile, words string
		class                   providers.Class
	}{
		{"full", "default", "Reached maximum number of instances", providers.QuotaExceeded},
		{"nope", "default", "Project not found", providers.InvalidConfiguration},
		{"default", "nope", `profile "nope"`, providers.InvalidConfiguration},
		{"default", "broken", `Failed to start device "eth1"`, providers.Failed},
	} {
		p := l.open(t, func(s *Settings) { s.Project, s.Profiles = c.project, []string{c.profile} })
		_, err := launch(t, p, tiny("i-2"))
		wantError(t, err, c.class, c.words)
		check(t, p.Remove(t.Context(), fence, "", "i-2"))
	}
}

func (l lxd) needsTrust(t *testing.T) {
	l.lxc(t, "config set core.https_address", l.Address+":8443")
	cert, key := contracttest.Certificate(t)
	list := func(trusted string) error {
		_, err := l.open(t, func(s *Settings) {
			s.URL, s.TLS.CAFile, s.TLS.CertFile, s.TLS.KeyFile = "https://"+l.Address+":8443", trusted, cert, key
		}).List(t.Context(), "", fence.Cluster)
		return err
	}
	wantError(t, list(l.Path("lxd/server.crt")), providers.Unauthorized, "not authorized")
	check(t, l.Trust(cert))
	check(t, list(l.Path("lxd/server.crt")))
	wantError(t, list(cert), providers.UnknownOutcome, "x509")
}

func (l lxd) usesFields(t *testing.T) {
	l.lxc(t, "network create br1 ipv4.address=198.18.99.1/24 ipv6.address=none raw.dnsmasq=no-ping")
	p, spec := l.open(t), tiny("i-3")
	spec.Image = l.lxc(t, "image list tiny --format=csv --columns=f")
	spec.Network, spec.CPUMillis, spec.MemoryMiB = "br1", 1500, 64
	spec.Labels, spec.UserData = map[string]string{"team": "shop"}, strings.Repeat("#", 100_000)
	m, err := launch(t, p, spec)
	if err != nil {
		t.Fatalf("%v\n%s", err, l.lxc(t, "info --show-log as-i-3"))
	}
	got := l.lxc(t, "list as-i-3 --format=csv --columns=limits.cpu,limits.cpu.allowance,limits.memory,user.label.team")
	if got != "2,150ms/100ms,64MiB,shop" || !strings.HasPrefix(m.Addresses[0], "198.18.99.") {
		t.Errorf("%s at %v", got, m.Addresses)
	}
	l.lxc(t, "exec as-i-3 -- sh -ec", "ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0")
	l.lxc(t, "copy as-i-3 debug")
	listing, err := p.List(t.Context(), "", fence.Cluster)
	check(t, err)
	if len(listing.Machines) != 1 || !slices.Equal(listing.Machines[0].Addresses, m.Addresses) {
		t.Errorf("listed %+v, want only %+v", listing.Machines, m)
	}
}

func (l lxd) attachesCopy(t *testing.T) {
	p := l.open(t, func(s *Settings) { s.Attach.Labels = []string{"team=shop"} })
	adopter, own := p.(providers.Adopter), providers.Fence{Cluster: "copies", Incarnation: "first"}
	l.lxc(t, "launch tiny first -c user.label.team=shop")
	_, err := adopter.Adopt(t.Context(), own, providers.AdoptSpec{Instance: "i-7", MachineID: "first", Entrusted: true})
	check(t, err)
	l.lxc(t, "copy first second")
	l.lxc(t, "start second")
	if m, err := adopter.Inspect(t.Context(), "", "second"); err != nil || m.Instance != "" || m.Restricted {
		t.Errorf("the copy is %+v, error %v", m, err)
	}
	_, err = adopter.Adopt(t.Context(), own, providers.AdoptSpec{Instance: "i-8", MachineID: "second"})
	check(t, err)
	for _, instance := range []string{"i-7", "i-8"} {
		check(t, p.Remove(t.Context(), own, "", instance))
	}
	if left := l.lxc(t, "list ^(first|second)$ --format=csv --columns=ns"); left != "second,RUNNING" {
		t.Errorf("left: %s", left)
	}
	if config := l.lxc(t, "config show second"); strings.Contains(config, "user.label.as.") {
		t.Errorf("after the release:\n%s", config)
	}
}

func (l lxd) survivesReboot(t *testing.T) {
	p := l.open(t)
	m, err := launch(t, p, tiny("i-4"))
	check(t, err)
	const pid = "list as-i-4 --format=csv --columns=p"
	before := l.lxc(t, pid)
	l.lxc(t, "exec as-i-4 -- busybox reboot")
	for began := time.Now(); slices.Contains([]string{before, ""}, l.lxc(t, pid)); {
		now, err := p.(providers.Finder).FindMachine(t.Context(), "", m.ID)
		hasEnded := err == nil && now.State != providers.MachineRunning
		if hasEnded || isGone(err) || time.Since(began) > time.Minute {
			t.Fatalf("%+v, error %v", now, err)
		}
	}
}

func (l lxd) removesStubborn(t *testing.T) {
	l.lxc(t, "profile copy default deaf")
	l.lxc(t, "profile set deaf raw.lxc lxc.signal.halt=SIGWINCH")
	p := l.open(t, func(s *Settings) { s.Profiles = []string{"deaf"} })
	for _, instance := range []string{"i-5", "i-6"} {
		_, err := launch(t, p, tiny(instance))
		check(t, err)
	}
	check(t, p.Stop(t.Context(), fence, "", "i-5", time.Second/2))
	check(t, p.Remove(t.Context(), fence, "", "i-5"))
	l.lxc(t, "pause as-i-6")
	check(t, p.Remove(t.Context(), fence, "", "i-6"))
	if left := l.lxc(t, "list as-i-[56] --format=csv"); left != "" {
		t.Errorf("left: %s", left)
	}
}
