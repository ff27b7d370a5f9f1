package plugin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/plugin"
	"github.com/asctl/as/proto/provider/v1"
)

var leader = providers.Fence{Cluster: "c", Incarnation: "first", Epoch: 3}

const instance = "i-0000000000000000a"

func TestSettingsNameEachMistake(t *testing.T) {
	incomplete := secret.ClientFiles{CAFile: "ca"}
	for _, test := range []struct {
		settings Settings
		want     string
	}{
		{Settings{Address: "unix:///run/as/plugin.sock", Timeout: time.Second}, ""},
		{Settings{Address: "plugin.sock", Timeout: time.Second}, `address: "plugin.sock" must be`},
		{Settings{Address: "unix://plugin.sock", Timeout: time.Second}, `address: "unix://plugin.sock" must be`},
		{Settings{Address: "unix:///sock", TLS: incomplete, Timeout: time.Second}, "tls: cannot be used"},
		{Settings{Address: "h:1", TLS: incomplete, Timeout: time.Second}, "tls: ca-file, cert-file and key-file are required"},
		{Settings{Address: "unix:///sock"}, "timeout: 0s must be"},
		{Settings{Address: "unix:///sock", Timeout: time.Second, RequestsPerHour: -1}, "requests-per-hour: -1 must be"},
	} {
		got := fmt.Sprint(errors.Join(test.settings.Validate(3)...))
		if !strings.HasPrefix(got, cmp.Or(test.want, "<nil>")) {
			t.Errorf("%+v: %s, want %q", test.settings, got, test.want)
		}
	}
	s := Settings{Address: "h:1", TLS: secret.ClientFiles{CAFile: "/missing", CertFile: "c", KeyFile: "k"}}
	if _, err := New(&s); err == nil || !strings.HasPrefix(err.Error(), "tls: ca-file: ") {
		t.Errorf("a missing file: %v", err)
	}
}

func TestPluginThatIsDownIsUnavailableUntilItStarts(t *testing.T) {
	directory := contracttest.ShortDirectory(t)
	p, err := New(&Settings{Address: address(directory), Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	_, err = p.Ensure(t.Context(), leader, specOf(instance))
	contracttest.WantError(t, err, providers.Unavailable, directory+"/sock", "no such file")
	_, err = p.Hosts(t.Context())
	contracttest.WantError(t, err, providers.Unavailable)
	if err := p.ValidateSpec(specOf(instance)); err != nil {
		t.Errorf("a configuration is refused while the plug-in is down: %v", err)
	}

	stop := serve(t, newCloud(), directory)
	open(t, directory)
	eventually(t, func() error {
		_, err := p.Ensure(t.Context(), leader, specOf(instance))
		return err
	})
	stop()
	eventually(t, func() error {
		if _, err := p.List(t.Context(), "", leader.Cluster); providers.ClassOf(err) != providers.Unavailable {
			return fmt.Errorf("listed after the plug-in has ended: %w", err)
		}
		return nil
	})
}

func eventually(t *testing.T, check func() error) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}

func TestRestartedPluginFinishesWhatItBegan(t *testing.T) {
	directory, c := contracttest.ShortDirectory(t), newCloud()
	c.coarse, c.broken = true, errors.New("the connection broke")
	stop := serve(t, c, directory)
	p := open(t, directory)
	_, err := p.Ensure(t.Context(), leader, specOf(instance))
	contracttest.WantError(t, err, providers.UnknownOutcome, "the connection broke")
	if err := p.Remove(t.Context(), leader, "", "i-removed"); err != nil {
		t.Fatal(err)
	}
	store := listing(t, p).Store
	stop()

	serve(t, c, directory)
	p = open(t, directory)
	if l := listing(t, p); l.Store != store || len(l.Machines) != 1 || l.Machines[0].State != providers.MachineCreated {
		t.Errorf("%+v after the restart, want store %s and one machine", l, store)
	}
	if _, err := p.Ensure(t.Context(), leader, specOf(instance)); err != nil || c.made != 1 {
		t.Errorf("%d machines were made, error %v, want one", c.made, err)
	}
	_, err = p.Ensure(t.Context(), leader, specOf("i-removed"))
	contracttest.WantError(t, err, providers.StaleEpoch)
	old := leader
	old.Epoch--
	contracttest.WantError(t, p.Remove(t.Context(), old, "", instance), providers.StaleEpoch)
}

func TestPluginWithAnotherLedgerIsAnotherStore(t *testing.T) {
	c := newCloud()
	stores := map[string]bool{}
	for range 2 {
		directory := contracttest.ShortDirectory(t)
		serve(t, c, directory)
		p := open(t, directory)
		l := listing(t, p)
		if stores[l.Store] = true; len(l.Machines) > 0 {
			t.Errorf("machines of another ledger are listed: %+v", l.Machines)
		}
		if _, err := p.Ensure(t.Context(), leader, specOf(instance+l.Store)); err != nil {
			t.Fatal(err)
		}
	}
	if len(stores) != 2 {
		t.Errorf("stores %v, want two", stores)
	}
}

func listing(t *testing.T, p *Provider) providers.Listing {
	t.Helper()
	l, err := p.List(t.Context(), "", leader.Cluster)
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// buggy panics when it creates a machine.
type buggy struct{ plugin.Platform }

func (buggy) Create(context.Context, string, *providerv1.MachineSpec) error { panic("oops") }

func TestPanicEndsOnlyItsCall(t *testing.T) {
	directory := contracttest.ShortDirectory(t)
	serve(t, buggy{newCloud()}, directory)
	p := open(t, directory)
	for range 2 { // the instance is not blocked
		_, err := p.Ensure(t.Context(), leader, specOf(instance))
		contracttest.WantError(t, err, providers.UnknownOutcome, "oops")
	}
	listing(t, p)
}

func TestSlowMachineDelaysNoOther(t *testing.T) {
	directory, c := contracttest.ShortDirectory(t), newCloud()
	c.slow = make(chan struct{})
	serve(t, c, directory)
	p := open(t, directory)
	p.timeout = 200 * time.Millisecond
	if _, err := p.Ensure(t.Context(), leader, specOf(instance)); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	_, err := p.Start(t.Context(), leader, "", instance)
	if contracttest.WantError(t, err, providers.UnknownOutcome); time.Since(began) > 5*time.Second {
		t.Errorf("the call took %s", time.Since(began))
	}
	p.timeout = 5 * time.Second
	go func() { _, _ = p.Start(t.Context(), leader, "", instance) }()
	if _, err := p.Ensure(t.Context(), leader, specOf("i-another")); err != nil {
		t.Error(err)
	}
	close(c.slow)
}

func TestHostsOutliveThePlugin(t *testing.T) {
	directory := contracttest.ShortDirectory(t)
	stop := serve(t, withHosts{newCloud()}, directory)
	p := open(t, directory)
	for range 2 {
		hosts, err := p.Hosts(t.Context())
		if err != nil || len(hosts) != 2 || hosts[0] != (providers.Host{ID: "h1", Zone: "a", LostAfter: time.Minute}) {
			t.Errorf("hosts %+v, error %v", hosts, err)
		}
		if l, err := p.List(t.Context(), "h1", leader.Cluster); err == nil && l.Capacity != (providers.Capacity{Instances: 10}) {
			t.Errorf("capacity %+v", l.Capacity)
		}
		stop()
	}
}

func TestPluginFencesHosts(t *testing.T) {
	directory := contracttest.ShortDirectory(t)
	serve(t, withHosts{newCloud()}, directory)
	p := open(t, directory)
	spec := specOf(instance)
	spec.Host = "h1"
	if _, err := p.Ensure(t.Context(), leader, spec); err != nil {
		t.Fatal(err)
	}
	if err := p.FenceHost(t.Context(), leader, "h1"); err != nil || !p.FencesHosts() {
		t.Errorf("fences %v, error %v", p.FencesHosts(), err)
	}
	contracttest.WantError(t, p.FenceHost(t.Context(), leader, "h2"), providers.Unavailable, "no power switch")
	deposed := leader
	deposed.Epoch--
	contracttest.WantError(t, p.FenceHost(t.Context(), deposed, "h1"), providers.StaleEpoch)
}

func TestOptionalPartsFollowThePlugin(t *testing.T) {
	directory := contracttest.ShortDirectory(t)
	stop := serve(t, newCloud(), directory)
	p := open(t, directory)
	if _, err := p.Ensure(t.Context(), leader, specOf(instance)); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Start(t.Context(), leader, "", instance); err != nil {
		t.Fatal(err)
	}
	usages, err := p.Usage(t.Context(), "", leader.Cluster)
	if err != nil || len(usages) != 1 || usages[0].Instance != instance ||
		usages[0].CPUPercent != 12.5 || usages[0].MemoryPercent >= 0 || usages[0].NetworkOut != 1000 || usages[0].NetworkIn >= 0 {
		t.Errorf("usages %+v, error %v", usages, err)
	}
	log, err := p.ReadLog(t.Context(), "", instance, providers.LogOptions{Tail: 7})
	if err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(log); err != nil || string(text) != "as-"+instance+" 7\n" {
		t.Errorf("log %q, error %v", text, err)
	}
	if log, err = p.ReadLog(t.Context(), "", instance, providers.LogOptions{Tail: 7, Since: time.Unix(1000, 0)}); err != nil {
		t.Fatal(err)
	}
	if text, err := io.ReadAll(log); err != nil || string(text) != "7 since 1000\n" {
		t.Errorf("log %q, error %v", text, err)
	}
	_, err = p.ReadLog(t.Context(), "", "i-other", providers.LogOptions{})
	contracttest.WantError(t, err, providers.NotFound)
	stop()

	serve(t, plain{newCloud()}, directory)
	eventually(t, func() error {
		_, err := p.List(t.Context(), "", leader.Cluster)
		return err
	})
	if usages, err := p.Usage(t.Context(), "", leader.Cluster); err != nil || usages != nil {
		t.Errorf("usages %+v, error %v", usages, err)
	}
	_, err = p.ReadLog(t.Context(), "", instance, providers.LogOptions{})
	contracttest.WantError(t, err, providers.NotFound, "keeps no output")
	for name, call := range map[string]func() error{ // of a node that does not know yet
		"Hosts":     func() error { _, err := p.client.Hosts(t.Context(), nil); return err },
		"FenceHost": func() error { _, err := p.client.FenceHost(t.Context(), nil); return err },
		"Offerings": func() error { _, err := p.client.Offerings(t.Context(), nil); return err },
		"Park":      func() error { _, err := p.client.Park(t.Context(), nil); return err },
		"Resume":    func() error { _, err := p.client.Resume(t.Context(), nil); return err },
		"Usage":     func() error { _, err := p.client.Usage(t.Context(), nil); return err },
	} {
		if err := call(); status.Code(err) != codes.Unimplemented {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNodesAndPluginsKnowEachOtherByCertificates(t *testing.T) {
	cert, key := contracttest.Certificate(t)
	config, err := plugin.MutualTLS(cert, cert, key)
	if err != nil {
		t.Fatal(err)
	}
	address, directory := freeAddress(t), contracttest.ShortDirectory(t)
	run(t, newCloud(), plugin.Options{Address: address, TLS: config, Directory: directory})
	files := secret.ClientFiles{CAFile: cert, CertFile: cert, KeyFile: key}
	p, err := New(&Settings{Address: address, TLS: files, Timeout: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	eventually(t, func() error {
		_, err := p.List(t.Context(), "", leader.Cluster)
		return err
	})
	other, otherKey := contracttest.Certificate(t)
	for _, files := range []secret.ClientFiles{
		{CAFile: cert, CertFile: other, KeyFile: otherKey}, {CAFile: other, CertFile: cert, KeyFile: key},
	} {
		stranger, err := New(&Settings{Address: address, TLS: files, Timeout: time.Second})
		if err != nil {
			t.Fatal(err)
		}
		defer stranger.Close()
		_, err = stranger.List(t.Context(), "", leader.Cluster)
		contracttest.WantError(t, err, providers.Unavailable, address)
	}
	if err := plugin.Serve(t.Context(), newCloud(), plugin.Options{Address: address, Directory: t.TempDir()}); err == nil {
		t.Error("a plug-in listens on a port without TLS")
	}
}

// freeAddress returns an address that nothing listens on.
func freeAddress(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}
