package apply_test

import (
	"strings"
	"testing"
)

func TestARenameBesideAnotherChangeOfWritersNeedsHostnames(t *testing.T) {
	writers := strings.NewReplacer("(", ": {image: a, volumes: [rows:/data], ", ")", "}").Replace
	for services, refusal := range map[string]string{
		"app(), web()":                              "",
		"db(), web(), app(), agent()":               "",
		"app(), web(), migrate(x-as: {once: true})": "",
		"app(hostname: one), agent(hostname: two)":  "",
		"app(), web(), agent()":                     "service agent may be a renamed db,",
		"app(), agent()":                            "service app may be a renamed db or web,",
		"app()":                                     "service app may be a renamed db or web,",
	} {
		t.Run(services, func(t *testing.T) {
			w := newWorld(t)
			w.run(writers("db(), web()"))
			w.request.RemoveOrphans = true
			w.HasLevel6 = false
			w.want(w.plan(writers(services)).Refusals, "")
			w.HasLevel6 = true
			w.want(w.plan(writers(services)).Refusals, refusal)
		})
	}
}
