package month

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// commandAdvice matches the flag with which a refused restore runs the command that is stored with the backup.
var commandAdvice = regexp.MustCompile(`--run-command[ =](sha256:)?[0-9a-f]{6,}`)

// restoreRequest is a "volume restore" of backups that the model knows.
type restoreRequest struct {
	backups       []backup // one of each volume
	isEarlier     bool     // they are not the newest
	to            *host    // nil: in place
	keepsGoing    bool
	isInterrupted bool
}

func restoreVolume(m *month) bool {
	if request, ok := m.drawRestore(); ok {
		m.restoreAndApply(request)
	}
	return true
}

func interruptRestore(m *month) bool {
	if request, ok := m.drawRestore(); ok {
		request.isInterrupted = true
		m.restoreAndApply(request)
	}
	return true
}

// drawRestore draws a volume, a backup and a host. It takes the backups that it needs.
func (m *month) drawRestore() (request restoreRequest, ok bool) {
	v := pick(m, m.savedVolumes()...)
	request.isEarlier = m.oneIn(2)
	needed := 1
	if request.isEarlier {
		needed = 2
	}
	for range needed - len(m.backupsOf(v)) {
		if !m.backUp(v) {
			return request, false
		}
	}
	b := m.newestBackup(v)
	if backups := m.backupsOf(v); request.isEarlier {
		b = pick(m, backups[:len(backups)-1]...)
	}
	request.backups = []backup{b}
	if distance := pick(m, 0, 0, 1, 2); distance > 0 {
		request.to = m.hosts[(slices.Index(m.hosts, v.host)+distance)%len(m.hosts)]
	}
	request.keepsGoing = m.oneIn(5)
	return request, true
}

// restoreNewest restores those of the volumes in place that have a backup.
func (m *month) restoreNewest(volumes ...*volume) {
	var request restoreRequest
	for _, v := range volumes {
		if b := m.newestBackup(v); b.ID != "" {
			request.backups = append(request.backups, b)
		}
	}
	if len(request.backups) > 0 {
		m.restoreAndApply(request)
	}
}

func (request restoreRequest) args() []string {
	args := []string{"restore"}
	for _, b := range request.backups {
		args = append(args, b.Volume)
	}
	if request.isEarlier {
		args = append(args, "--at", request.backups[0].Time.Format(time.RFC3339))
	}
	if request.to != nil {
		args = append(args, "--host", request.to.name)
	}
	if request.keepsGoing {
		args = append(args, "--keep-going")
	}
	if request.isInterrupted {
		return append(args, "-o", "name")
	}
	return append(args, "--wait")
}

// restoreAndApply checks a restore. Unless it succeeds, the volumes must have their old data. Only its options may be
// refused, and the user then does without them.
func (m *month) restoreAndApply(request restoreRequest) {
	v := m.data.volumes[request.backups[0].Volume]
	m.checkListed(v)
	before := m.steadyContainers()
	starts := len(m.receiver.received("/starts"))
	r := m.onVolumes(request.args()...)
	if flag := commandAdvice.FindString(r.output); r.isRefused() && flag != "" {
		r = m.onVolumes(append(request.args(), strings.Fields(flag)...)...)
	}
	if hasOptions := request.to != nil || request.keepsGoing; r.isRefused() && hasOptions {
		request.to = nil
		request.keepsGoing = false
		m.restoreAndApply(request)
		return
	}
	isRestored := !r.failed()
	if !isRestored && !m.hasFailedTrial(v) {
		m.broken(backsUp, "a listed backup of %s does not restore in step %d, and no finding says so", v.name, m.step)
	}
	if isRestored && request.isInterrupted {
		isRestored = m.disturbRestore(v, r)
	}
	if isRestored {
		m.checkRestore(request, r, before)
	}
	m.checkRunAgain(before)
	m.checkOneStop(before, starts)
	m.check()
	runs := len(m.receiver.received("/tasks"))
	if r := m.apply(m.project); isRestored && !r.failed() {
		m.checkTasksRanAfter(runs)
	}
}

// disturbRestore reports whether the restore that a command has begun succeeds nevertheless.
func (m *month) disturbRestore(v *volume, r result) bool {
	m.pauseUpTo(4 * time.Second)
	if m.oneIn(3) {
		m.onVolumes("cancel-move", v.name)
	} else {
		m.restartLeader()
	}
	return m.awaitEnd("activity", r) == "SUCCESSFUL"
}

// checkRestore checks the requested volumes, and each that the output announces.
func (m *month) checkRestore(request restoreRequest, r result, before []container) {
	to := cmp.Or(request.to, m.data.volumes[request.backups[0].Volume].host)
	for _, b := range request.backups {
		m.checkCompanions(b, r, before)
	}
	for _, b := range m.backups {
		line := fmt.Sprintf("volume %s on host %s gets the backup of %s", b.Volume, to.name, b.Time.Format(time.RFC3339))
		isRestored := r.says(line) || slices.ContainsFunc(request.backups, b.is)
		if v := m.data.volumes[b.Volume]; v != nil && isRestored {
			m.checkRestored(v, b, to)
		}
	}
}

// checkCompanions checks that a restore includes the kept volume in the requested one, and names the others of its stop.
func (m *month) checkCompanions(b backup, r result, running []container) {
	mounted := m.savedWith(m.data.volumes[b.Volume], running)
	for _, other := range m.backups {
		if !slices.Contains(mounted, other.of) || !other.Time.Equal(b.Time) {
			continue
		}
		liesInside := slices.ContainsFunc(running, func(c container) bool {
			return c.volumes[dataPath] == b.Volume && c.volumes[nestedPath] == other.Volume
		})
		switch {
		case liesInside && !r.says("volume "+other.Volume+" on host"):
			m.broken(backsUp, "the restore of %s in step %d leaves out %s, which lies in it", b.Volume, m.step, other.Volume)
		case b.sharesStopWith(other) && !mentions(r.output, other.Volume):
			m.broken(backsUp, "the restore of %s in step %d is silent about %s of the same stop", b.Volume, m.step, other.Volume)
		}
	}
}

// checkOneStop checks that no service has started in the middle of a restore, by the reports that follow the first ones.
func (m *month) checkOneStop(before []container, earlier int) {
	starts := map[groupID]int{}
	for _, report := range m.receiver.received("/starts")[earlier:] {
		i, _ := parseIdentity(report)
		starts[i.groupID]++
	}
	for _, c := range before {
		if starts[c.groupID] > len(containersOf(c.groupID, before)) {
			m.broken(backsUp, "%s starts %d times for the restore of step %d", c.groupID, starts[c.groupID], m.step)
		}
	}
}

// checkTasksRanAfter checks that each task and preDeploy is among the reports that follow the first ones.
func (m *month) checkTasksRanAfter(runs int) {
	var ran []identity
	for _, report := range m.receiver.received("/tasks")[runs:] {
		i, _ := parseIdentity(report)
		ran = append(ran, i)
	}
	for _, s := range m.project.services {
		if (s.isTask || s.migrates) && !slices.Contains(ran, m.project.identity(s)) {
			m.broken(isReady, "the migration of %s has not run on the data that step %d has brought", s.name, m.step)
		}
	}
}
