package client

import (
	"strings"
	"testing"
)

func TestTheRequestIDsOfALargeApplyDiffer(t *testing.T) {
	c := &Cluster{options: Options{Converges: true}}
	seen := map[string]bool{}
	for n := range 300_000 {
		id := c.requestID()
		if seen[id] {
			t.Fatalf("request %d has the id %s again", n, id)
		}
		seen[id] = true
	}
}

func TestTheRequestIDsOfAnApplyFitBesideALongGivenOne(t *testing.T) {
	c := &Cluster{options: Options{Converges: true, RequestID: strings.Repeat("x", 119)}}
	if id := c.requestID(); len(id) > 128 || id == c.requestID() {
		t.Errorf("the id is %s", id)
	}
}
