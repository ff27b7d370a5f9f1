package apply_test

import (
	"fmt"
	"strings"
	"testing"
)

// BenchmarkFiveHundredServices holds the plan against what convert does. Both read and translate the file.
func BenchmarkFiveHundredServices(b *testing.B) {
	var services strings.Builder
	for n := range 500 {
		fmt.Fprintf(&services, "s%d: {image: a, environment: {PEER: 'http://s0:80'}, mem_limit: 64m, volumes: [/data]},", n)
	}
	w := newWorld(b)
	w.run(services.String())
	b.Run("convert", func(b *testing.B) {
		for b.Loop() {
			for _, s := range w.translate(services.String()).Services {
				if _, err := s.Masked().Manifest("shop", nil); err != nil {
					b.Fatal(err)
				}
			}
		}
	})
	b.Run("plan", func(b *testing.B) {
		for b.Loop() {
			w.plan(services.String())
		}
	})
}
