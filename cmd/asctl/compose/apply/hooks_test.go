package apply_test

import (
	"slices"
	"testing"

	"github.com/asctl/as/cmd/asctl/compose/apply"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestAServiceRunsWithoutTheHooksThatTheClusterCannotTake(t *testing.T) {
	for warning, arrange := range map[string]func(*world){
		"it needs 1 hooks": func(w *world) { w.Namespace.Quotas = map[string]int32{"hooks": 0} },
		"no master key":    func(w *world) { w.Secrets["web-pre-stop-01-key"] = apply.Secret{ID: "key", Refusal: "no master key"} },
	} {
		t.Run(warning, func(t *testing.T) {
			w := newWorld(t)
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

func TestOnlyThePostStartOfAnExclusiveServiceIsOptionalInARepair(t *testing.T) {
	const hooks = `post_start: [{command: createdb}], pre_stop: [{command: save}],
		x-as: {hooks: [{name: own, transition: LAUNCHING, job: {inInstance: true, command: [a]}}]}`
	w := newWorld(t)
	p := w.plan(`db: {image: db, volumes: ["rows:/rows"], ` + hooks + `}, app: {image: app, scale: 2, ` + hooks + `}`)
	var optional []string
	for _, turn := range p.Turns {
		for _, d := range turn.Documents {
			if h, _ := d.Spec.(*pb.LifecycleHook); h.GetOptionalInRepair() {
				optional = append(optional, turn.ID+"/"+d.Name)
			}
		}
	}
	if !slices.Equal(optional, []string{"db/post-start-01"}) {
		t.Errorf("the optional hooks are %v", optional)
	}
}
