package month

import (
	"sync"
	"sync/atomic"
	"time"
)

// slowCheckWait is longer than a changed check takes to fail when its timeouts count.
const slowCheckWait = 15 * time.Second

// slowDownCheck applies a health path that always times out, while visitors keep the service busy. No apply may call that ready.
func slowDownCheck(m *month, _ []*volume) {
	s := m.project.db()
	s.hostname = m.project.name + ".example.com"
	m.mustStart()
	if m.oneIn(2) { // a failed release, of which only the version is undone
		s.image.tag = brokenTag
		s.hasTimeout = true
		m.apply(m.project)
		s.image.tag = "1"
		m.mustStart()
	}
	var visitors sync.WaitGroup
	var isOver atomic.Bool
	for range 3 {
		visitors.Go(func() {
			for !isOver.Load() {
				m.visit(s.hostname + "/cgi-bin/page")
			}
		})
	}
	s.healthPath = "/cgi-bin/slow"
	m.prepare(m.project)
	applied := m.applyFor(interruption{delay: slowCheckWait}, m.project)
	isOver.Store(true)
	visitors.Wait()
	if !applied.failed() {
		m.broken(isReady, "apply has succeeded in step %d, although the new health path always times out", m.step)
	}
	s.healthPath = ""
	m.mustStart()
}
