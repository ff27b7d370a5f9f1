package rpc

import (
	"net"
	"testing"

	"github.com/asctl/as/internal/sys/intake"
)

func TestNoLargeAnswerIsEncodedForAClosedConnection(t *testing.T) {
	bare, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	const budget = 1 << 20
	listener := intake.Listen(bare, intake.Limits{}, intake.NewBudget(budget, nil), nil)
	defer listener.Close()
	client, err := net.Dial("tcp", bare.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	a := &arrival{all: newArrivals(), from: newConnAccount(conn)}
	answer := &Encoded{Data: make([]byte, 2*budget)}
	for _, which := range []string{"the answer that closes the connection", "a later answer"} {
		if _, err := new(Server).chargeLarge(t.Context(), a, answer, 2*budget, true); err == nil {
			t.Errorf("%s is encoded", which)
		}
	}
	if !a.from.unsent.TryAcquire(maxUnsent) {
		t.Error("the refused answers still take room")
	}
}
