package autoscaling_test

import (
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
)

func TestADataPathCountsUnlessTheImageCoversIt(t *testing.T) {
	for declared, want := range map[string]string{
		"":             "/lib/data",
		"/lib/data":    "/lib/data",
		"/lib":         "/lib",
		"/li /logs":    "/li /lib/data /logs",
		"/lib/data/in": "/lib/data /lib/data/in",
	} {
		got := autoscaling.WithDataPaths(strings.Fields(declared), []string{"/lib/data/"})
		if strings.Join(got, " ") != want {
			t.Errorf("with %q: %q, want %q", declared, got, want)
		}
	}
}
