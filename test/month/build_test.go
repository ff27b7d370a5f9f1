package month

import (
	"fmt"
	"os"
	"os/exec"
	"slices"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// origin is where a service's image comes from.
type origin int

const (
	onHosts     origin = iota
	built              // it has build, and no image
	builtByFlag        // it has both, and needs --build
	borrowed           // it names the image of a service that is built
)

const (
	buildToken = "npm-7be03d51aa" // only builds get it, as an argument
	builtLabel = "built-for"      // no other image has it
)

// baseImage is the only one on the user's computer that is not built.
var baseImage = image{tag: "base"}

// The label comes first, so that two services share no step. The classic builder would cache such a step twice, and
// might take the other one for the next build.
const dockerfileStart = `FROM %s
LABEL %s=%s
ARG NPM_TOKEN
RUN ["/sh", "-c", "echo signing in with $NPM_TOKEN"]
COPY %s /version
ENV TAG=%s VOLUME=%s
`

func (s service) hasBuild() bool { return s.origin == built || s.origin == builtByFlag }

func (s service) needsBuildFlag() bool { return s.origin == builtByFlag }

func (s service) failsToBuild() bool { return s.hasBuild() && s.image.tag == missingTag }

func (s service) dockerfile() string { return s.name + ".Dockerfile" }

// sources returns the files of the service's build, by name.
func (s service) sources() map[string]string {
	code := s.name + ".version"
	text := fmt.Sprintf(dockerfileStart, baseImage, builtLabel, s.name, code, s.image.tag, s.image.volume)
	if s.image.volume != "" {
		text += "VOLUME " + s.image.volume + "\n"
	}
	if s.image.exposes {
		text += "EXPOSE 8080\n"
	}
	if s.failsToBuild() {
		text += "COPY missing /\n"
	}
	return map[string]string{s.dockerfile(): text, code: s.image.tag + "\n"}
}

func (p project) hasBuilds() bool { return slices.ContainsFunc(p.services, service.hasBuild) }

func (p project) needsBuildFlag() bool {
	return slices.ContainsFunc(p.services, service.needsBuildFlag)
}

// builders returns the services that have a build. They can be edited.
func (p project) builders() (found []*service) {
	for i, s := range p.services {
		if s.hasBuild() {
			found = append(found, &p.services[i])
		}
	}
	return found
}

// lenderOf returns the service whose image another one borrows, or nil.
func (p project) lenderOf(s service) *service {
	for _, builder := range p.builders() {
		if builder.name == s.lender {
			return builder
		}
	}
	return nil
}

// followLenders gives each borrower the version of its lender. Without one, it returns to an image of the hosts.
func (p project) followLenders() {
	for i := range p.services {
		s := &p.services[i]
		switch lender := p.lenderOf(*s); {
		case s.origin != borrowed:
			s.lender = ""
		case lender == nil:
			s.origin = onHosts
			s.lender = ""
		default:
			s.image = lender.image
		}
	}
}

// builtName returns the name that Compose gives the image of a service with a build.
func (p project) builtName(s service) string {
	if s.needsBuildFlag() {
		return p.name + "/" + s.name
	}
	return `"${COMPOSE_PROJECT_NAME}-` + s.name + `"`
}

// imageKeys returns image, build or both.
func (p project) imageKeys(s service) mapping {
	build := mapping{"context": ".", "dockerfile": s.dockerfile(), "args": "[NPM_TOKEN]", "network": "none"}
	switch s.origin {
	case built:
		return mapping{"build": build}
	case builtByFlag:
		return mapping{"build": build, "image": p.builtName(s)}
	case borrowed:
		if s.repeatsBuild {
			return p.imageKeys(*p.lenderOf(s))
		}
		return mapping{"image": p.builtName(*p.lenderOf(s))}
	default:
		return mapping{"image": s.image}
	}
}

// drawBuilds gives web a build. The services after it may get their own, or name its image.
func (m *month) drawBuilds(p project) {
	web := &p.services[1]
	web.origin = pick(m, built, built, builtByFlag)
	for i := 2; i < len(p.services); i++ {
		p.services[i].origin = pick(m, onHosts, built, borrowed, borrowed)
		p.services[i].lender = web.name
	}
	p.followLenders()
}

// knowsBuilds reports whether the asctl under test has them. That of an earlier release may not.
func (w *world) knowsBuilds() bool { return w.applyHasFlag("--build") }

// startComputer starts the user's own engine, unless it runs. The nodes do not know it.
func (w *world) startComputer() {
	if w.computer != nil {
		return
	}
	tier.NeedNamed(w.T, "docker-compose")
	if out, err := exec.Command("docker", "compose", "version").CombinedOutput(); err != nil {
		w.Skipf("NOT TESTED: builds need Docker Compose (tools/install.sh docker-compose): %v: %s", err, out)
	}
	computer, err := dockertest.StartHost(w.Context(), nextHostNumber())
	w.must(err)
	w.Cleanup(computer.Close)
	w.loadImage(computer, baseImage)
	w.computer = computer
}

// dockerEnv returns the variables with which asctl finds docker, and that finds the user's engine.
func (w *world) dockerEnv() []string {
	if w.computer == nil {
		return nil
	}
	return []string{
		"PATH=" + os.Getenv("PATH"),
		"DOCKER_HOST=" + w.computer.Endpoint(),
		"DOCKER_BUILDKIT=" + os.Getenv("DOCKER_BUILDKIT"), // 0 chooses the classic builder, as without buildx
	}
}
