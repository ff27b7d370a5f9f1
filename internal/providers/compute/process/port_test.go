package process

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers"
)

func withConfig(instance, config string, command ...string) providers.MachineSpec {
	spec := specOf(instance, command...)
	spec.Ports, spec.Config = []int32{8080, 9090}, []byte(config)
	return spec
}

func TestVariablesAreExpandedOnRequest(t *testing.T) {
	for config, expands := range map[string]bool{`{"port":"dynamic"}`: true, `{"expand":true}`: true, `{}`: false} {
		p := newNode(t, newDirectory(t))
		spec := withConfig(testInstance, config, "sh", "-c", `echo "$PORT $0 $BIND"; exec sleep 300`, "${AS_ADDRESS}:${PORT}")
		spec.Env = map[string]string{"BIND": "${PORT}/${HOME}"}
		m := mustRun(t, p, spec)
		port := "8080"
		if config == `{"port":"dynamic"}` {
			if len(m.Endpoints) != 1 || m.Endpoints[0].Port != 8080 {
				t.Fatalf("endpoints %v", m.Endpoints)
			}
			port = strings.TrimPrefix(m.Endpoints[0].Address, m.Addresses[0]+":")
		}
		want := "8080 ${AS_ADDRESS}:${PORT} ${PORT}/${HOME}"
		if expands {
			want = fmt.Sprintf("%s %s:%s %s/${HOME}", port, m.Addresses[0], port, port)
		}
		waitUntil(t, "the command writes", func() bool { return p.paths.lastLine(testInstance, &providers.Mask{}) != "" })
		if got := p.paths.lastLine(testInstance, &providers.Mask{}); got != want {
			t.Errorf("%s: the command got %q, want %q", config, got, want)
		}
	}
}

func TestADynamicPortIsFreeAndStaysWithItsMachine(t *testing.T) {
	p := newNode(t, newDirectory(t))
	busy, err := p.reservePort(testInstance) // the instance's first choice
	if err != nil {
		t.Fatal(err)
	}
	if err := p.free(testInstance, portLink(busy)); err != nil {
		t.Fatal(err)
	}
	if listener, err := net.Listen("tcp", "127.0.0.1"+portLink(busy)); err == nil { // else another program has it
		defer listener.Close()
	}
	m := mustRun(t, p, withConfig(testInstance, `{"port":"dynamic"}`, "sleep", "300"))
	if strings.HasSuffix(m.Endpoints[0].Address, portLink(busy)) {
		t.Errorf("the machine got %v, where another program listens", m.Endpoints)
	}
	reservations := func() int {
		if err := p.sweepAddresses(t.Context()); err != nil {
			t.Fatal(err)
		}
		entries, _ := os.ReadDir(p.paths.internal(internalAddresses))
		return len(entries)
	}
	if err := p.Release(t.Context(), fenceOf(1), "", testInstance); err != nil {
		t.Fatal(err)
	}
	adopted, err := p.Adopt(t.Context(), fenceOf(1), providers.AdoptSpec{Instance: "i-2", MachineID: m.ID})
	if err != nil || len(adopted.Endpoints) != 1 || adopted.Endpoints[0] != m.Endpoints[0] || reservations() != 2 {
		t.Errorf("adopted with %v and %d reservations, released with %v: %v", adopted.Endpoints, reservations(), m.Endpoints, err)
	}

	mustRun(t, p, withConfig("i-3", `{"port":"dynamic"}`, "sleep", "300"))
	if err := p.Remove(t.Context(), fenceOf(1), "", "i-3"); err != nil {
		t.Fatal(err)
	}
	if entries, _ := os.ReadDir(p.paths.internal(internalAddresses)); len(entries) != 2 {
		t.Errorf("reserved after a removal: %v", entries)
	}
}

func TestBadPortSettingsAreRejected(t *testing.T) {
	p := newNode(t, newDirectory(t))
	for want, change := range map[string]func(*providers.MachineSpec){
		`port must be "dynamic", not "auto"`: func(s *providers.MachineSpec) { s.Config = []byte(`{"port":"auto"}`) },
		`must have only port ("dynamic")`:    func(s *providers.MachineSpec) { s.Config = []byte(`{"port":8080}`) },
		"there are none":                     func(s *providers.MachineSpec) { s.Ports = nil },
		"${PORT} stands for the first port": func(s *providers.MachineSpec) {
			s.Ports, s.Config, s.Args = nil, []byte(`{"expand":true}`), []string{"${PORT}"}
		},
	} {
		spec := withConfig(testInstance, `{"port":"dynamic"}`, "sleep", "300")
		change(&spec)
		if err := p.ValidateSpec(spec); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestAProcessWhosePortIsTakenGetsAHint(t *testing.T) {
	p := newNode(t, newDirectory(t))
	mustRun(t, p, specOf(testInstance, "sh", "-c", "echo 'OSError: [Errno 98] Address already in use'; exit 1"))
	waitUntil(t, "the reason has the hint", func() bool { return strings.HasSuffix(mustList(t, p)[0].Message, "{port: dynamic}") })
}
