package apply_test

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyADevNodeLetsLocalhostReplaceAllHostNames(t *testing.T) {
	site := func(names string) string { return "web: {image: a, expose: [80], x-as: {hostnames: [" + names + "]}}" }
	for name, c := range map[string]struct {
		had, wanted         string
		isDev               *bool
		isRefused, isWarned bool
	}{
		"production":     {had: "shop.test", wanted: "shop.localhost/api", isDev: new(false), isRefused: true},
		"a dev node":     {had: "shop.test", wanted: "shop.localhost", isDev: new(true)},
		"an older node":  {had: "shop.test", wanted: "shop.localhost", isWarned: true},
		"one name stays": {had: "shop.test, www.test", wanted: "shop.test, shop.localhost", isDev: new(false)},
		"never public":   {had: "a.localhost", wanted: "b.localhost", isDev: new(false)},
		"a similar name": {had: "shop.test", wanted: "shop.notlocalhost", isDev: new(false)},
	} {
		w := newWorld(t)
		w.IsDev = c.isDev
		w.run(site(c.had))
		plan := w.plan(site(c.wanted))
		isWarned := slices.ContainsFunc(plan.Warnings, func(text string) bool { return strings.Contains(text, "--dev") })
		if isRefused := len(plan.Refusals) > 0; isRefused != c.isRefused || isWarned != c.isWarned {
			t.Errorf("%s: %+v", name, plan.Messages)
		}
	}
}
