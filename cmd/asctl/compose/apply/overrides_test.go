package apply_test

import (
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAnOverrideThatTheFilesCannotKeepIsRefused(t *testing.T) {
	const (
		scaled = "app: {image: a, x-as: {group: {maxSize: 3}}}"
		single = "app: {image: a}"
		oneOff = "app: {image: a, x-as: {once: true}}"
	)
	for name, c := range map[string]struct {
		ran, files string
		low, high  int32
		refusal    string
	}{
		"exclusive with several":  {scaled, single, 2, 3, "asctl group override app --clear"},
		"exclusive with none":     {scaled, single, 0, 0, "becomes exclusive"},
		"exclusive with one":      {scaled, single, 1, 1, ""},
		"one-off that is kept up": {single, oneOff, 1, 1, "again and again"},
		"one-off that may end":    {single, oneOff, 0, 1, ""},
		"the same files":          {scaled, scaled, 5, 5, ""},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.run(c.ran)
			w.Groups["app"].Override = &pb.Group_Override{MinSize: &c.low, MaxSize: &c.high}
			w.want(w.plan(c.files).Refusals, c.refusal)
		})
	}
}
