package docker

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/test/tier"
)

func TestEachLineOfALogHasOneTime(t *testing.T) {
	tier.Real(t)
	p := newProvider(t, sharedDaemon(t))
	spec := specOf(testInstance)
	spec.UserData = strings.Repeat("x", 40<<10) // the program prints it, and the engine splits that line
	start := time.Now().Add(-time.Second)
	launch(t, p, spec)
	eventually(t, func() error {
		if logOf(t, p, providers.LogOptions{Tail: -1}) == "" {
			return errors.New("no output yet")
		}
		return nil
	})
	orPanic(0, p.Stop(t.Context(), fence(1), testHost, testInstance, time.Second))
	for _, when := range []string{"before the removal", "after it"} {
		var texts string
		for line := range strings.Lines(logOf(t, p, providers.LogOptions{Tail: -1, Timestamps: true})) {
			stamp, text, _ := strings.Cut(line, " ")
			if written, err := time.Parse(time.RFC3339Nano, stamp); err != nil || written.Before(start) {
				t.Errorf("%s, a line has the time %.40q", when, stamp)
			}
			texts += text
		}
		if plain := logOf(t, p, providers.LogOptions{Tail: -1}); texts != plain || len(plain) < len(spec.UserData) {
			t.Errorf("%s, the log has %d bytes beside its times, and %d without them", when, len(texts), len(plain))
		}
		orPanic(0, p.Remove(t.Context(), fence(1), testHost, testInstance))
	}
}
