package apply_test

import "testing"

func TestAnOlderClusterGetsNoPathOrRedirect(t *testing.T) {
	for _, keys := range []string{"hostnames: [a.test:80/api]", "hostnames: [a.test:80], redirectHostnames: [b.test]"} {
		services := "web: {image: a, x-as: {" + keys + "}}"
		w := newWorld(t)
		w.want(w.plan(services).Refusals, "")
		w.HasLevel5 = false
		w.want(w.plan(services).Refusals, "needs state level 5")
	}
}
