package apply_test

import (
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/apply"
)

func TestAServiceRunsWithoutTheHooksThatTheClusterCannotTake(t *testing.T) {
	for warning, arrange := range map[string]func(*world){
		"below state level 6": func(w *world) { w.HasLevel6 = false },
		"it needs 1 hooks":    func(w *world) { w.Namespace.Quotas = map[string]int32{"hooks": 0} },
		"no master key":       func(w *world) { w.Secrets["web-pre-stop-01-key"] = apply.Secret{ID: "key", Refusal: "no master key"} },
	} {
		t.Run(warning, func(t *testing.T) {
			w := newWorld(t)
			w.HasLevel6 = true
			w.environment = []string{"KEY=value"}
			w.Secrets = map[string]apply.Secret{"web-pre-stop-01-key": {ID: "key"}}
			arrange(w)
			p := w.plan(`web: {image: a, pre_stop: [{command: save, environment: {KEY: "${KEY}"}}]}`)
			w.want(p.Refusals, "")
			w.want(p.Warnings, warning)
			if web := p.Turn("web"); len(web.Documents) != 2 || len(web.Secrets) > 0 {
				t.Errorf("the turn has %v and %v", web.Documents, web.Secrets)
			}
		})
	}
}
