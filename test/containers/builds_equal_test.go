package containers_test

import (
	"flag"
	"os"
	"strings"
	"sync"
)

var proveBuilds = flag.Bool("prove-builds", false, "repeat equal builds ten times")

// fourServices writes a project with one build, whose last layer is in no cache.
func (h habit) fourServices() {
	h.write("Dockerfile", habitDockerfile+"COPY code /code\n"+`HEALTHCHECK --interval=1s CMD ["/app", "check"]`+"\n")
	h.writeRandom("code", 1<<10)
	h.services(`web: &app {build: ., `+quickDeploy+`}`, `worker: *app`, `mailer: *app`, `clock: *app`)
}

func (h habit) wantNoRestart() {
	h.Helper()
	instances := func() string {
		return h.query(`[.instances[] | select(.state == "IN_SERVICE").name] | join(" ")`, "instance", "list")
	}
	before := instances()
	out := h.apply()
	if instances() != before || strings.Contains(out, " updated") || !strings.Contains(out, "building clock\n") {
		h.Errorf("the apply must build once, and change nothing:\n%s", out)
	}
}

func (h habit) shareABuild() {
	h.fourServices()
	h.apply()
	h.docker(h.computer, "image", "inspect", h.name+"-worker")
	rounds := 1
	if *proveBuilds {
		rounds = 10
	}
	for range rounds {
		h.wantNoRestart()
	}
}

// applyTwiceAtOnce uses the classic builder, since BuildKit often merges equal steps that run together.
func (h habit) applyTwiceAtOnce() {
	h.write("Dockerfile", habitDockerfile+"COPY code /code\n"+`RUN ["/app", "release"]`+"\n")
	h.writeRandom("code", 1<<10)
	h.services(`clock: {build: {context: ., network: none}, ` + asTask + `}`)
	apply := func(want string) {
		c := h.command("apply", "--wait")
		c.Env = append(os.Environ(), "DOCKER_BUILDKIT=0", "COMPOSE_BAKE=false")
		if out, err := c.CombinedOutput(); err != nil || !strings.Contains(string(out), want) {
			h.Errorf("want success and %q: %v\n%s", want, err, out)
		}
	}
	var applies sync.WaitGroup
	for range 2 {
		applies.Go(func() { apply("is ready") })
	}
	applies.Wait()
	apply("configuration/clock unchanged")
}

func (h habit) pipeTheFile() {
	h.write(".env", "RELEASE=piped\n")
	h.services(`web: {` + asTask + `}`)
	c := h.command("apply", "--wait", "-f", "-")
	c.Stdin = strings.NewReader("---\nx-app: &app {build: {context: ., args: {RELEASE: }}}\nservices: {web: {<<: *app}}")
	h.succeed(c)
	h.wantBuiltWith("web", "piped")
}
