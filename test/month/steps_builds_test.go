package month

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// What apply prints when it begins to build, when it begins to push, and when it has pushed an image.
const (
	buildCue  = "building "
	pushCue   = "sending layer "
	pushedCue = " of " + pushedPrefix
)

const (
	pushedPrefix = "as.internal/"
	buildAdvice  = "add --build"
)

func buildSteps() []step {
	return []step{
		{"a change of the code", 2, edit(changeCode)},
		{"a build with another VOLUME or EXPOSE", 2, edit(changeDockerfile)},
		{"a build in place of an image, or the reverse", 3, edit(changeOrigin)},
		{"a worker or task with a built image", 1, edit(addBorrower)},
		{"a forgotten --build", 2, forgetBuild},
		{"Ctrl-C during a build or push, and the command again", 3, interruptBuild},
		{"image list and image delete", 2, deleteImages},
		{"docker image prune", 2, pruneImages},
		{"a node loses its layers", 2, loseLayers},
	}
}

func changeCode(m *month, p *project, _ *service) {
	if p.hasBuilds() {
		newTag(m, p, pick(m, p.builders()...))
	}
}

func changeDockerfile(m *month, p *project, _ *service) {
	if p.hasBuilds() {
		pick[change](m, changeImageVolume, changeImageVolume, toggleExpose)(m, p, pick(m, p.builders()...))
	}
}

func changeOrigin(m *month, _ *project, s *service) {
	s.origin = pick(m, onHosts, built, builtByFlag)
}

func addBorrower(m *month, p *project, s *service) {
	count := len(p.services)
	if !p.hasBuilds() || count >= maxServices {
		return
	}
	addService(m, p, s)
	p.services[count].origin = borrowed
	p.services[count].lender = pick(m, p.builders()...).name
}

// builtContainers returns those of the project that run a built image, in the version of the files.
func (m *month) builtContainers() (found []container) {
	running := m.containers()
	for _, s := range m.project.servers() {
		own := containersOf(m.project.group(s), running)
		isCurrent := len(own) > 0 && own[0].identity == m.project.identity(s)
		if isCurrent && s.origin != onHosts && own[0].isBuilt {
			found = append(found, own[0])
		}
	}
	return found
}

// forgetBuild first gives a service both build and image, if none has them.
func forgetBuild(m *month) bool {
	if !m.project.needsBuildFlag() {
		m.deploy(m.edited(func(_ *month, _ *project, s *service) { s.origin = builtByFlag }))
	}
	if !m.project.needsBuildFlag() { // the edit is undone
		return true
	}
	wrong := m.project
	wrong.forgetsBuild = true
	r := m.applyOnce(wrong)
	isRefused := r.isRefused() && !changeLine.MatchString(r.output)
	if !isRefused || !r.says(buildAdvice) {
		m.broken(isReady, "the apply of step %d lacks --build, and is not refused with that advice", m.step)
	}
	m.remark("the user follows the advice")
	if m.apply(m.project).says(buildAdvice) {
		m.broken(isReady, "the apply of step %d has --build, and is told to add it", m.step)
	}
	return true
}

func interruptBuild(m *month) bool {
	if !m.project.hasBuilds() {
		return false
	}
	edited := m.edited(changeCode)
	stop := pick(m,
		interruption{buildCue, time.Duration(m.random.IntN(1500)) * time.Millisecond},
		interruption{pushCue, time.Duration(m.random.IntN(10)) * time.Millisecond})
	m.applyUntil(stop, edited)
	m.check()
	m.deploy(edited)
	return true
}

// listedImage is a part of what "asctl image list" prints.
type listedImage struct {
	Reference string
	Groups    []string
}

func (m *month) listImages() []listedImage {
	var list struct{ Images []listedImage }
	m.read(&list, "image", "list", "-n", m.project.namespace())
	return list.Images
}

func (m *month) isListed(reference string) bool {
	return slices.ContainsFunc(m.listImages(), func(i listedImage) bool { return i.Reference == reference })
}

func (m *month) deleteImage(reference string) result {
	return m.asctl("image", "delete", reference, "-n", m.project.namespace(), "--yes")
}

// deleteImages tries an image that runs, and then each that is listed without a group. The base image is one of those.
func deleteImages(m *month) bool {
	running := m.builtContainers()
	if len(running) == 0 {
		return false
	}
	c := pick(m, running...)
	used := m.pushedName(c)
	m.mustRun("image", "push", baseImage.String(), "-n", c.namespace)
	m.asctl("image", "list", "-n", c.namespace)
	r := m.deleteImage(used)
	if !r.isRefused() || !m.isListed(used) {
		m.broken(recovers, "%s runs %q, and AS does not keep that", c.groupID, used)
	}
	for _, i := range m.listImages() {
		if len(i.Groups) > 0 {
			continue
		}
		r := m.deleteImage(i.Reference)
		isNeeded := r.says("names image") // by a configuration
		if !isNeeded && (r.failed() || m.isListed(i.Reference)) {
			m.broken(recovers, "no group needs %s, and image delete leaves it", i.Reference)
		}
	}
	m.relaunch(c) // it has shared layers with the deleted ones
	return true
}

// pushedName returns the name that a container's image has in its namespace, or "".
func (w *world) pushedName(c container) string {
	found, err := c.host.Client.ImageInspect(w.Context(), c.imageID)
	w.must(err)
	for _, tag := range found.RepoTags {
		if strings.HasPrefix(tag, pushedPrefix+c.namespace+"/") {
			return tag
		}
	}
	return ""
}

func pruneImages(m *month) bool {
	running := m.builtContainers()
	if len(running) == 0 {
		return false
	}
	m.relaunch(pick(m, running...))
	return true
}

// relaunch stops a service, prunes the hosts, and starts it again without an apply. Only the nodes have its image then,
// unless another container uses it.
func (m *month) relaunch(c container) {
	size := fmt.Sprint(m.groups()[c.groupID].DesiredCapacity)
	m.onGroup("update", c.groupID, "--min", "0", "--desired", "0")
	for _, h := range m.hosts {
		m.prune(h)
	}
	m.onGroup("update", c.groupID, "--desired", size)
	respondsAsBefore := func() bool {
		return slices.ContainsFunc(containersOf(c.groupID, m.containers()), func(now container) bool {
			got, _ := now.call("127.0.0.1")
			return got == c.identity
		})
	}
	if !within(patientWait, respondsAsBefore) {
		m.asctl("explain", "group", c.service, "-n", c.namespace)
		m.broken(recovers, "%s does not start again after the hosts are pruned in step %d", c.identity, m.step)
	}
	m.apply(m.project)
}

// prune spares the images that stand for those of a registry.
func (w *world) prune(h *host) {
	args := []string{"image", "prune", "--all", "--force", "--filter", "label=" + builtLabel}
	out, err := exec.Command("docker", append([]string{"-H", h.Endpoint()}, args...)...).CombinedOutput()
	w.print("%s$ docker %s\n%s", h.name, strings.Join(args, " "), out)
	w.must(err)
}

func loseLayers(m *month) bool {
	running := m.builtContainers()
	if len(running) == 0 {
		return false
	}
	c := pick(m, running...)
	n := pick(m, m.leader(), pick(m, m.cluster.Nodes...))
	m.remark("%s loses the directory layers", n.ID)
	err := os.Rename(filepath.Join(n.Data, "layers"), filepath.Join(n.Dir, m.fresh("lost")))
	if !os.IsNotExist(err) { // a follower may still have to fetch its first layer
		m.must(err)
	}
	if len(m.cluster.Nodes) == 1 {
		m.pushAgain(c)
	}
	m.relaunch(c)
	return true
}

// pushAgain follows the loss of the only copy of a container's image.
func (m *month) pushAgain(c container) {
	doctor := []string{"doctor", "-n", c.namespace}
	isReported := func() bool { return m.query(doctor...).says("lack image") }
	within(patientWait, isReported)
	if r := m.asctl(doctor...); !r.says("lack image") || !r.says("asctl apply") {
		m.broken(recovers, "no node has the image of %s in step %d, and doctor names no remedy", c.groupID, m.step)
	}
	m.apply(m.project)
	if !within(briefWait, func() bool { return !isReported() }) {
		m.asctl(doctor...)
		m.broken(recovers, "the nodes still lack an image after the apply of step %d", m.step)
	}
	if !slices.Contains(m.instancesOf(m.project), c.instance) {
		m.broken(appliesOnce, "the push of an equal image restarts %s in step %d", c.groupID, m.step)
	}
}
