package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/test/tier"
)

func TestServicesAreDeletedTogetherBeforeThoseThatTheyMayNeed(t *testing.T) {
	tier.Long(t)
	for file, want := range map[string]string{
		releaseFile: "migrate",
		"name: shop\nservices: {a-db: {image: app, volumes: ['data:/data']}, b: {image: app}, c: {image: app}}\nvolumes: {data: {}}": "a-db",
	} {
		p := pipelineOf(t, file)
		var left [][]string // the groups that are untouched when one is reported as deleted
		code, output := p.asctl(t.Context(), "delete -f - --force --yes", "1", func(line string) {
			if !strings.HasPrefix(line, "group/") {
				return
			}
			var active []string
			for g := range p.Nodes[0].View().Groups("shop") {
				if g.State == autoscaling.GroupActive {
					active = append(active, g.ID)
				}
			}
			left = append(left, active)
		})
		if code != 0 || !slices.EqualFunc(left, [][]string{{want}, {want}, nil}, slices.Equal) {
			t.Errorf("exit code %d, and %v were untouched:\n%s", code, left, output)
		}
	}
}
