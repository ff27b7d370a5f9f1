package containers_test

import (
	"bytes"
	"compress/gzip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

const (
	// habitDockerfile gives an image whose command "release" tells the argument RELEASE.
	habitDockerfile = `FROM scratch
COPY app /app
ARG RELEASE=plain
ENV RELEASE=$RELEASE
ENTRYPOINT ["/app"]
`
	tellsArchitecture = "ARG TARGETARCH\nENV RELEASE=$TARGETARCH\n"
	// These end the mapping of a service.
	asTask      = `command: [release], x-as: {once: true}`
	quickDeploy = `x-as: {group: {rollout: {checkpointDelay: 1s, bakeTime: 1s}}}`
)

// TestTheHabitsOfTeamsThatBuildTheirImages gives each situation a project of its own. Most services are tasks, so an
// apply that succeeds has run their images.
func TestTheHabitsOfTeamsThatBuildTheirImages(t *testing.T) {
	tier.Soak(t, "builds", "containerd")
	b := startBuilds(t)
	type situation struct {
		name, project string
		run           func(habit)
	}
	situations := []situation{
		{"the computer has another architecture", "laptop", habit.buildOnAnotherArchitecture},
		{"the file names a platform that no host has", "platform", habit.nameAForeignPlatform},
		{"arguments and secrets come from an env file", "variables", habit.passVariables},
		{"a URL with a password is an argument", "index", habit.passAURL},
		{"two services build one image name", "twins", habit.buildOneNameTwice},
		{"the files lie in other directories", "monorepo", habit.spreadTheFiles},
		{"a name has capitals", "capitals", habit.useCapitals},
		{"a build fails", "broken", habit.breakTheBuild},
		{"an unchanged image with VOLUME is built again", "unchanged", habit.buildAgain},
		{"a compressed archive repeats an empty layer", "archive", habit.pushAnArchive},
		{"the file has build and a pushed image", "pipeline", habit.nameAPushedImage},
		{"a worker names the image of the application", "shared", habit.shareAnImage},
		{"four services have one build", "equal", habit.shareABuild},
		{"two equal applies run a step that is not cached", "together", habit.applyTwiceAtOnce},
		{"the file comes from a pipe", "piped", habit.pipeTheFile},
	}
	if dockertest.UsesContainerdStore() { // an older engine has no named contexts
		situations = append(situations, situation{"an image is the base of another", "derived", habit.deriveFromAService})
	}
	for _, s := range situations {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.run(newHabit(t, b, s.project))
		})
	}
}

// habit is a project in the cluster of a builtWorld. Its directory, and so its namespace, has its name.
type habit struct {
	builtWorld
	name string
}

func newHabit(t *testing.T, b builtWorld, name string) habit {
	own := *b.world
	own.T = t
	b.composeProject = composeProject{world: &own, dir: filepath.Join(t.TempDir(), name)}
	h := habit{b, name}
	h.addContext(".")
	return h
}

// addContext creates a directory with the program and habitDockerfile.
func (h habit) addContext(directory string) {
	h.must(os.MkdirAll(filepath.Join(h.dir, directory), 0o700))
	h.must(os.Link(filepath.Join(h.bin, "app"), filepath.Join(h.dir, directory, "app")))
	h.write(filepath.Join(directory, "Dockerfile"), habitDockerfile)
}

// services writes compose.yaml, with a line for each service.
func (h habit) services(lines ...string) {
	h.write("compose.yaml", "services:\n  "+strings.Join(lines, "\n  ")+"\n")
}

// apply returns the output of an apply that succeeds.
func (h habit) apply(flags ...string) string {
	h.Helper()
	return h.succeed(h.command(append([]string{"apply", "--wait"}, flags...)...))
}

func (h habit) succeed(c *exec.Cmd) string {
	h.Helper()
	out, err := c.CombinedOutput()
	if err != nil {
		h.Fatalf("%s: %v\n%s", c, err, out)
	}
	return string(out)
}

// query returns a part of what a command prints about the namespace.
func (h habit) query(jq string, args ...string) string {
	h.Helper()
	return strings.TrimSpace(h.asctl(append(args, "-n", h.name, "--jq", jq)...))
}

func (h habit) imageOf(service string) string {
	h.Helper()
	return h.query(".image", "configuration", "get", service)
}

func (h habit) instancesOf(service string) string {
	h.Helper()
	return h.query(`[.instances[]? | select(.state == "IN_SERVICE").name] | join(" ")`, "instance", "list", service)
}

// wantBuiltWith checks the variable RELEASE in a container of the service.
func (h habit) wantBuiltWith(service, release string) {
	h.Helper()
	out := h.asctl("job", "run", service, "-n", h.name, "--", "release")
	if !strings.Contains(out, "release "+release+"\n") {
		h.Errorf("%s is not built with %s:\n%s", service, release, out)
	}
}

// otherPlatform is one that no host has.
func otherPlatform() string {
	if runtime.GOARCH == "arm64" {
		return "linux/amd64"
	}
	return "linux/arm64"
}

// applyOnAnotherArchitecture lets a variable stand for the computer's own architecture.
func (h habit) applyOnAnotherArchitecture() {
	h.Helper()
	c := h.command("apply", "--wait")
	c.Env = append(os.Environ(), "DOCKER_DEFAULT_PLATFORM="+otherPlatform())
	h.succeed(c)
}

func (h habit) buildOnAnotherArchitecture() {
	h.write("Dockerfile", habitDockerfile+tellsArchitecture)
	h.services(
		`plain: {build: ., `+asTask+`}`,
		`listed: {build: {context: ., platforms: [linux/amd64, linux/arm64]}, `+asTask+`}`,
	)
	h.applyOnAnotherArchitecture()
	h.wantBuiltWith("plain", runtime.GOARCH)
	h.wantBuiltWith("listed", runtime.GOARCH)
}

func (h habit) nameAForeignPlatform() {
	h.services(`web: {build: ., platform: ` + otherPlatform() + `, ` + asTask + `}`)
	out, err := h.command("apply", "--wait").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "linux/"+runtime.GOARCH) {
		h.Errorf("the apply must be refused with the hosts' platform: %v\n%s", err, out)
	}
	if _, err := h.try("namespace", "get", h.name); err == nil {
		h.Errorf("the refusal has left the namespace behind:\n%s", out)
	}
}

func (h habit) passVariables() {
	const token = "correct-horse-battery"
	h.write(".env", "RELEASE=development\n")
	h.write("production.env", "RELEASE=production\nNPM_TOKEN="+token+"\n")
	if dockertest.UsesContainerdStore() { // an older engine has no such step, which prints the secret
		const step = `RUN --network=none --mount=type=secret,id=npm,required=true,env=RELEASE ["/app", "release"]`
		h.write("Dockerfile", habitDockerfile+step+"\n")
	}
	h.write("compose.yaml", `services:
  web: {build: {context: ., args: [RELEASE], secrets: [npm]}, `+asTask+`}
secrets:
  npm: {environment: NPM_TOKEN}
`)
	if out := h.apply("--env-file", "production.env"); strings.Contains(out, token) {
		h.Errorf("the output has the secret:\n%s", out)
	}
	h.wantBuiltWith("web", "production")
}

func (h habit) passAURL() {
	const password = "tr0ub4dor-and-3"
	h.write(".env", "PIP_INDEX_URL=https://deploy:"+password+"@packages.example.com/simple\n")
	h.write("Dockerfile", habitDockerfile+"ARG PIP_INDEX_URL\nCOPY Dockerfile /$PIP_INDEX_URL\n") // a step shows its arguments
	h.services(`web: {build: {context: ., args: [PIP_INDEX_URL]}, ` + asTask + `}`)
	if out := h.apply(); strings.Contains(out, password) {
		h.Errorf("the output has the password:\n%s", out)
	}
}

func (h habit) buildOneNameTwice() {
	h.services(
		`web: &app {build: ., image: registry.invalid/twins, `+asTask+`}`,
		`worker: *app`,
		`mailer: *app`,
	)
	h.apply("--build")
	h.want(4, "add --build", "apply", "--dry-run")
}

// Only Compose builds the base, since it names an image. The hosts have one with that name.
func (h habit) deriveFromAService() {
	h.write("Dockerfile", habitDockerfile+tellsArchitecture)
	h.write("Dockerfile.derived", "FROM base AS production\nENV RELEASE=$RELEASE-production\nFROM base\nENV RELEASE=bad\n")
	h.services(
		`base: {build: ., image: app, scale: 0}`,
		`web: {build: {dockerfile: Dockerfile.derived, target: production, additional_contexts: {base: "service:base"}}, `+asTask+`}`,
	)
	h.apply()
	h.wantBuiltWith("web", runtime.GOARCH+"-production")
	h.applyOnAnotherArchitecture()
	h.wantBuiltWith("web", runtime.GOARCH+"-production")
}

func (h habit) spreadTheFiles() {
	for _, part := range []string{"api", "common/worker"} {
		h.addContext(part)
		h.write(part+"/Dockerfile", habitDockerfile+"ENV RELEASE="+filepath.Base(part)+"-$RELEASE\n")
	}
	h.write("api/compose.yaml", "services:\n  api: {build: ., "+asTask+"}\n")
	h.write("common/compose.yaml", "services:\n  worker: {build: {context: worker, args: [RELEASE]}}\n")
	h.write(".env", "RELEASE=top\n")
	h.write("compose.yaml", `include: [api/compose.yaml]
services:
  mail_worker: {extends: {file: common/compose.yaml, service: worker}, profiles: [mail], `+asTask+`}
`)
	c := h.command("apply", "--wait", "--profile", "mail")
	c.Dir = filepath.Dir(h.dir)
	for n, word := range c.Args {
		if word == "compose.yaml" {
			c.Args[n] = filepath.Join(h.name, word)
		}
	}
	h.succeed(c)
	h.wantBuiltWith("api", "api-plain")
	h.wantBuiltWith("mail-worker", "worker-top")
}

func (h habit) useCapitals() {
	h.services(`WebApp: {build: ., ` + asTask + `}`)
	h.apply()
	if image := h.imageOf("webapp"); !strings.HasPrefix(image, "as.internal/capitals/webapp:") {
		h.Errorf("it runs %s", image)
	}
}

func (h habit) breakTheBuild() {
	h.addContext("worker")
	h.services(`web: {build: ., `+quickDeploy+`}`, `worker: {build: worker, `+asTask+`}`)
	h.apply()
	image, instances := h.imageOf("web"), h.instancesOf("web")
	h.write("Dockerfile", habitDockerfile+"ENV RELEASE=two\n")
	h.write("worker/Dockerfile", habitDockerfile+"COPY forgotten.txt /\n")
	h.want(1, "forgotten.txt", "apply", "--wait")
	if h.imageOf("web") != image || h.instancesOf("web") != instances {
		h.Error("web was deployed, although the build of worker has failed")
	}
}

// With containerd's store, each build has a new attestation, and so a new id.
func (h habit) buildAgain() {
	h.write("Dockerfile", habitDockerfile+`USER 1000
VOLUME /data
HEALTHCHECK --interval=1s CMD ["/app", "check"]
`)
	h.services(`web: {build: ., ` + quickDeploy + `}`)
	h.apply()
	if h.query(".exclusive", "group", "get", "web") != "true" {
		h.Error("the service does not keep the data of its VOLUME")
	}
	image, instances := h.imageOf("web"), h.instancesOf("web")
	h.want(0, "", "diff")
	if out := h.apply(); h.imageOf("web") != image || h.instancesOf("web") != instances {
		h.Errorf("the second apply has deployed:\n%s", out)
	}
}

func (h habit) pushAnArchive() {
	h.must(os.Mkdir(filepath.Join(h.dir, "empty"), 0o700))
	h.write("Dockerfile", habitDockerfile+"COPY empty /\nCOPY Dockerfile /\nCOPY empty /\n")
	h.services(`web: {build: .}`)
	h.docker(h.computer, "compose", "--project-directory", h.dir, "build")
	saved := filepath.Join(h.dir, "saved.tar")
	h.docker(h.computer, "save", "-o", saved, "archive-web")
	plain, err := os.ReadFile(saved)
	h.must(err)
	var packed bytes.Buffer
	packer, err := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	h.must(err)
	_, err = packer.Write(plain)
	h.must(err)
	h.must(packer.Close())
	h.write("saved.tar.gz", packed.String())

	h.asctl("namespace", "create", h.name)
	image := h.push("--archive", saved+".gz")
	if fromEngine := h.push("archive-web"); fromEngine != image {
		h.Errorf("the archive gives %s, and the engine %s", image, fromEngine)
	}
	h.services(`web: {image: "` + image + `", ` + asTask + `}`)
	h.apply()
}

// push returns the name that the image gets.
func (h habit) push(args ...string) string {
	h.Helper()
	words := strings.Fields(h.asctl(append([]string{"image", "push", "-n", h.name}, args...)...))
	return words[len(words)-1]
}

// Developers use build, and CI sets the variable to what image push has printed.
func (h habit) nameAPushedImage() {
	h.services(`web: {build: ., image: "${IMAGE:-pipeline-web}", ` + asTask + `}`)
	h.docker(h.computer, "compose", "--project-directory", h.dir, "build")
	h.asctl("namespace", "create", h.name)
	h.write(".env", "IMAGE="+h.push("pipeline-web")+"\n")
	h.apply()
	h.want(0, "", "diff")
}

// A registry's image with the worker's name would be a stranger's. These commands pull nothing.
func (h habit) shareAnImage() {
	h.write("compose.yaml", `name: shared
services:
  web: {build: ., `+asTask+`}
  worker: {image: shared-web, `+asTask+`}
`)
	h.apply()
	for _, flags := range [][]string{{"--image", "web=" + h.imageOf("web")}, {"-n", "shared-copy"}} {
		c := h.command(append([]string{"diff"}, flags...)...)
		out, _ := c.CombinedOutput() // it has differences, or a refusal
		if strings.Contains(string(out), "image: shared-web") {
			h.Errorf("with %q, worker gets its image from a registry:\n%s", flags, out)
		}
	}
}
