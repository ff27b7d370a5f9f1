package explain

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

func TestAReservationAboveEveryHostIsWarnedOf(t *testing.T) {
	for _, c := range []struct {
		hostMiB               int64
		limitMiB, reservedMiB int32
		want                  string
	}{
		{8000, 0, 734003200, "734003200 MiB, and the largest host has 8000 MiB"},
		{8000, 0, 8000, ""},
		{8000, 512, 734003200, ""},
		{1000, 0, 3000, ""}, // a rented one has that
		{1000, 0, 4000, "is 4000 MiB"},
	} {
		w := newHostWorld(0, 0, c.limitMiB)
		w.Write(func(tx *fsm.Tx) {
			tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "own", Capacity: autoscaling.Resources{MemoryMiB: c.hostMiB}})
		})
		r := w.View().Reader
		g := *w.Group("web")
		g.MemoryReservationMiB = c.reservedMiB
		got := ReservationWarning(r, &g, assess.ConfigurationOf(r, &g))
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
