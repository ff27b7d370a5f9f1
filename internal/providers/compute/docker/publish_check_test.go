package docker

import (
	"errors"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

func TestOnlyTheFirewallFailsThePortCheck(t *testing.T) {
	tier.Real(t)
	sharedDaemon(t) // it skips the test where no engine can run
	contracttest.NeedProgram(t, "tini", "tini")
	runtime.LockOSThread() // the thread and its network end with the test
	succeed(t, unix.Unshare(unix.CLONE_NEWNET))
	h := orPanic(dockertest.StartHost(t.Context(), 1))
	defer h.Close()
	s := &Settings{Hosts: map[string]Host{testHost: {Zone: "a", Endpoint: h.Endpoint(), Address: h.Address}}}
	s.SetDefaults()
	p := orPanic(s.Open(providers.Dependencies{})).(*Provider)
	e := p.engine(testHost)
	succeed(t, e.tryPublishing(t.Context()))

	succeed(t, h.Command("ip", "link", "set", "lo", "down").Run())
	succeed(t, p.CheckPublishing(t.Context(), testHost))
	succeed(t, h.Command("ip", "link", "set", "lo", "up").Run())

	succeed(t, h.Command("sh", "-ec", "iptables -t nat -F; iptables -t nat -X").Run())
	if err := p.CheckPublishing(t.Context(), testHost); !errors.Is(err, providers.ErrCannotPublish) {
		t.Errorf("without Docker's chains: %v", err)
	}
	if orPanic(e.findImage(t.Context(), portCheckName)) != nil || orPanic(e.inspect(t.Context(), portCheckName)) != nil {
		t.Error("the check has left its image or its container")
	}
}
