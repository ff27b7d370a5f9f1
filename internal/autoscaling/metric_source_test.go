package autoscaling

import (
	"strings"
	"testing"
)

func TestOnlyAPathWithAnOptionalLengthIsNoProgram(t *testing.T) {
	paths := []string{".", ".a", ".a.b_2[0].c", ".[-1]", `."a b"["c/d"]`, ".a.[0]", ".jobs | length", ".|length", "length", " .a\n"}
	programs := []string{"..", ".a[]", ".a + 1", "env", "$ENV.a", `."\(range(9))"`, ".a | length | range(.)", ".a\n| repeat(.)", ".[.a]"}
	for want, expressions := range map[bool][]string{false: paths, true: programs} {
		for _, jq := range expressions {
			if got := (&MetricSource{JQ: jq}).RunsProgram(); got != want {
				t.Errorf("RunsProgram is %v for %q", got, jq)
			}
		}
	}
}

func TestAURLWithARawPasswordGetsItsRemedy(t *testing.T) {
	_, err := (&MetricSource{Type: RedisSource}).ParseURL("url", "redis://:hunter/22@redis")
	if err == nil || !strings.Contains(err.Error(), "percent-encode") || strings.Contains(err.Error(), "hunter") {
		t.Errorf("got %v", err)
	}
}
