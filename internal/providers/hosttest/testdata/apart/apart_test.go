package apart

import (
	"net"
	"os"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/hosttest"
	"github.com/asctl/as/test/tier"
)

func TestMain(m *testing.M) { os.Exit(hosttest.RunApart(m, TestAlone)) }

func listen(t *testing.T, network, address string) net.Listener {
	listener, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	return listener
}

func TestAlone(t *testing.T) { listen(t, "tcp", ":8080") }

// TestWaits and TestJoins hold the same port at the same time.
func TestWaits(t *testing.T) {
	listen(t, "tcp", ":8080")
	if _, err := listen(t, "unix", os.Getenv("MEETING")).Accept(); err != nil {
		t.Error(err)
	}
}

func TestJoins(t *testing.T) {
	listen(t, "tcp", ":8080")
	for { // -timeout ends it
		if _, err := net.Dial("unix", os.Getenv("MEETING")); err == nil {
			return
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func TestExits(*testing.T) { os.Exit(3) }

func TestOfSoak(t *testing.T) { tier.Soak(t, "other") }
