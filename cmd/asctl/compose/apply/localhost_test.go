package apply_test

import (
	"testing"
)

func TestOnlyADevNodeLetsLocalhostReplaceAllHostNames(t *testing.T) {
	site := func(names string) string { return "web: {image: a, expose: [80], x-as: {hostnames: [" + names + "]}}" }
	for name, c := range map[string]struct {
		had, wanted string
		isDev       bool
		isRefused   bool
	}{
		"production":     {had: "shop.test", wanted: "shop.localhost/api", isRefused: true},
		"a dev node":     {had: "shop.test", wanted: "shop.localhost", isDev: true},
		"one name stays": {had: "shop.test, www.test", wanted: "shop.test, shop.localhost"},
		"never public":   {had: "a.localhost", wanted: "b.localhost"},
		"a similar name": {had: "shop.test", wanted: "shop.notlocalhost"},
	} {
		w := newWorld(t)
		w.IsDev = c.isDev
		w.run(site(c.had))
		plan := w.plan(site(c.wanted))
		if isRefused := len(plan.Refusals) > 0; isRefused != c.isRefused {
			t.Errorf("%s: %+v", name, plan.Messages)
		}
	}
}
