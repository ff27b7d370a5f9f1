package main

import (
	"math"
	"strings"
	"testing"

	"github.com/asctl/as/test/tier"
)

func TestExponentTellsHowCostsGrow(t *testing.T) {
	tier.Long(t)
	var r report
	for _, s := range []shape{{1, 1000}, {1, 10_000}, {1, 100_000}, {1000, 1}} {
		n := float64(s.instances())
		r.Costs = append(r.Costs,
			cost{s, "constant", "ms", 5}, cost{s, "linear", "s", n / 100},
			cost{s, "quadratic", "s", n * n}, cost{s, "free", "ms", 0})
	}
	for what, want := range map[string]float64{"constant": 0, "linear": 1, "quadratic": 2} {
		if got := exponent(r.Costs, what, 1); math.Abs(got-want) > 1e-9 {
			t.Errorf("exponent of %s is %v, want %v", what, got, want)
		}
	}
	if got := exponent(r.Costs, "free", 1); !math.IsNaN(got) {
		t.Errorf("the exponent of a cost of 0 is %v", got)
	}
	if got := exponent(r.Costs, "linear", 1000); !math.IsNaN(got) {
		t.Errorf("the exponent of one shape is %v", got)
	}
	var out strings.Builder
	r.printGrowth(&out)
	if !strings.Contains(out.String(), "quadratic") || !strings.Contains(out.String(), "2.00") {
		t.Errorf("the table lacks a cost or its exponent:\n%s", out.String())
	}
}

func TestShapesAreRead(t *testing.T) {
	tier.Long(t)
	shapes, err := parseShapes("1x1000,10000x100")
	if err != nil || len(shapes) != 2 || shapes[1] != (shape{10_000, 100}) {
		t.Errorf("%v, %v", shapes, err)
	}
	for _, text := range []string{"", "1000", "0x5", "5x0", "axb"} {
		if shapes, err := parseShapes(text); err == nil {
			t.Errorf("%q is read as %v", text, shapes)
		}
	}
}
