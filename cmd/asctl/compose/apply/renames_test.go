package apply_test

import (
	"slices"
	"strings"
	"testing"
)

func TestARenameBesideAnotherChangeOfWritersGetsAWarning(t *testing.T) {
	writers := strings.NewReplacer("(", ": {image: a, volumes: [rows:/data], ", ")", "}").Replace
	for services, warning := range map[string]string{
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
			p := w.plan(writers(services))
			w.want(p.Refusals, "")
			w.want(slices.DeleteFunc(p.Warnings, func(text string) bool { return !strings.Contains(text, "may be a renamed") }), warning)
		})
	}
}
