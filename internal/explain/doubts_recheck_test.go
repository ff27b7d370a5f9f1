package explain

import (
	"strings"
	"testing"
)

func TestTheAnswersOfHostsCountBeforeTheStateKnowsThem(t *testing.T) {
	const size = 10
	s := newStory(t)
	s.want(size)
	s.Drive()
	for _, test := range []struct {
		name       string
		singleUse  bool
		isAnswered bool
		ended      int
		want       string
	}{
		{"all run", false, true, 0, ""},
		{"one has ended", false, true, 1, "SHORT"},
		{"no answer", false, false, 0, "HOST_LATE"},
		{"single-use instances end all the time", true, true, 1, ""},
		{"no single-use instance is left", true, true, size, "SHORT"},
	} {
		r := s.View().Reader
		g := *s.Group("web")
		g.SingleUse = test.singleUse
		rechecks := Rechecks(r, &g, s.Now)
		asked := 0
		for _, recheck := range rechecks {
			recheck.IsAnswered = test.isAnswered
			for _, machine := range recheck.Machines {
				asked++
				if asked > size-test.ended {
					recheck.Ended = append(recheck.Ended, machine)
				}
			}
		}
		var codes []string
		for _, d := range RecheckDoubts(r, &g, s.Now, rechecks) {
			codes = append(codes, d.Code)
		}
		if got := strings.Join(codes, " "); got != test.want || asked != size {
			t.Errorf("%s: the doubts are %q after asking about %d machines, want %q and %d", test.name, got, asked, test.want, size)
		}
	}
}
