package control

import (
	"slices"
	"unicode/utf8"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// needLevel2 refuses a feature that older nodes could not read.
func needLevel2(r fsm.Reader, feature string) error {
	if r.HasLevel2() {
		return nil
	}
	return autoscaling.Errorf(autoscaling.WrongState, "%s needs state level 2: run `asctl cluster finalize-upgrade`", feature)
}

func checkGroupLevel(r fsm.Reader, g *autoscaling.GroupSpec) error {
	switch {
	case g.Rollout != nil:
		return needLevel2(r, "rollout")
	case g.WarmPool != nil:
		return needLevel2(r, "warm_pool")
	case g.ScaleToZero != nil:
		return needLevel2(r, "scale_to_zero")
	case slices.ContainsFunc(g.PropagatedLabels, func(key string) bool { return utf8.RuneCountInString(key) > 63 }):
		return needLevel2(r, "a key of over 63 characters in propagated_labels")
	}
	return nil
}
