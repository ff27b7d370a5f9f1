package month

import (
	"fmt"
	"slices"
)

// addHookKeys lets post_start and pre_stop report their instance, with a value of .env. The first works only in one tag.
func (s service) addHookKeys(keys mapping) {
	const entry = `[{command: [/sh, -c, '%s && wget -q -O - --post-data "$$AS_INSTANCE $$KEY" $$RECEIVER/%s'], ` +
		`environment: {KEY: "${HOOK_SECRET}"}}]`
	keys["post_start"] = fmt.Sprintf(entry, "test $$TAG = "+s.scriptTag, "post_start")
	keys["pre_stop"] = fmt.Sprintf(entry, "true", "pre_stop")
}

// useHookKeys has three releases: one brings post_start and pre_stop, in one post_start fails, and one removes them.
func useHookKeys(m *month, _ []*volume) {
	db := m.project.db
	running := func() string {
		own := containersOf(m.project.group(*db()), m.containers())
		if len(own) != 1 {
			m.broken(isReady, "the service with hooks has %d containers in step %d", len(own), m.step)
			return ""
		}
		return own[0].instance
	}
	wantRuns := func(key, instance string, want int) {
		runs := slices.DeleteFunc(m.receiver.received("/"+key), func(body string) bool { return body != instance+" "+hookSecret })
		if len(runs) != want {
			m.broken(isReady, "%s has run %d times for %s in step %d, not %d", key, len(runs), instance, m.step, want)
		}
	}
	db().image.tag = m.fresh("")
	db().scriptTag = db().image.tag
	m.mustStart()
	first := running()
	wantRuns("post_start", first, 1)

	failing := m.edited(func(m *month, p *project, _ *service) {
		p.db().image.tag = m.fresh("")
		p.db().scriptTag = missingTag
	})
	if r := m.applyOnce(failing); !r.failed() || !r.says("post-start-01") {
		m.broken(isReady, "the apply of step %d does not fail for its post_start", m.step)
	}
	wantRuns("pre_stop", first, 1)
	wantRuns("post_start", running(), 1)
	m.checkDiagnoses(failing)

	db().image.tag = m.fresh("")
	db().scriptTag = ""
	m.mustStart()
	wantRuns("post_start", running(), 0)
}
