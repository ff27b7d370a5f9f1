package libvirt

import (
	"net"
	"syscall"
	"testing"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// A write may fail before go-libvirt's reader has seen the end of the connection. A frozen daemon prolongs that moment.
func TestAConnectionThatFailedIsNotUsedAgain(t *testing.T) {
	tier.Real(t)
	d := sharedDaemon(t)
	h := newProvider(t, d).hosts[testHost]
	t.Cleanup(func() { _ = d.SignalDaemon(syscall.SIGCONT) })

	_, err := connected(t.Context(), h, func(s *session) (providers.Capacity, error) {
		if err := d.SignalDaemon(syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		if err := s.conn.(*net.UnixConn).CloseWrite(); err != nil {
			t.Fatal(err)
		}
		return s.capacity()
	})
	if h.idleSession() != nil {
		t.Error("the next call would get the broken connection")
	}
	contracttest.WantError(t, err, providers.UnknownOutcome, "broken pipe")
}
