package intake

import (
	"io"
	"net/http"
	"testing"
)

func TestLongHeadersCostMoreThanBodies(t *testing.T) {
	budget := NewBudget(1<<20, nil)
	l, accepted := listenOn(t, Limits{}, budget, nil)
	client := dialFrom(t, "127.0.0.1", l.Addr())
	c := (<-accepted).(*Conn)
	read := func(n, want int64) {
		t.Helper()
		c.Clear()
		if _, err := client.Write(make([]byte, n)); err != nil {
			t.Fatal(err)
		}
		if _, err := io.CopyN(io.Discard, c, n); err != nil || budget.Held() != want {
			t.Errorf("%d bytes cost %d, want %d: %v", n, budget.Held(), want, err)
		}
	}
	for _, state := range []http.ConnState{http.StateNew, http.StateIdle} {
		ConnState(c, state)
		read(usualHeader+100, usualHeader+100*headerWeight)
		c.EndHeader()
		read(5000, 5000)
	}
}
