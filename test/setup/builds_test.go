package setup_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	productionPage    = "guide/production.md"
	firstBuildSection = "Build and run your application"

	hello           = "hello.example.com"
	helloDockerfile = `FROM busybox:1
COPY webapp /webapp
COPY start.sh /start.sh
CMD ["sh", "/start.sh"]
`
	helloCode = "VERSION=v1 PORT=8080 WORK=0s exec /webapp\n"
	// helloAdditions continue the page's service. AS rents hosts only for a container with a limit.
	helloAdditions = `    mem_limit: 512m
    x-as: {group: {rollout: {checkpointDelay: 2s, bakeTime: 1s}}}
`
	helloImage = "asctl -n hello configuration get web --jq .image"
	// loseEngine leaves your computer without an engine, its images and its build cache.
	loseEngine = "systemctl stop docker.socket docker containerd; find /var/lib/docker /var/lib/containerd -mindepth 1 -delete"
)

// TestBuildsOnHosts follows the sections of docs/guide/production.md on builds, and then loses whatever has an image.
// The registry has only official images. In the part "mixed-stores", the rented host alone has containerd's image store.
func TestBuildsOnHosts(t *testing.T) {
	tier.Soak(t, "mixed-stores")
	s := elasticSite{site: newSite(t, 1, 2, 3)}
	s.needLimits()
	s.needBuilds()
	s.startBucket()
	s.must(s.Services.InNetwork(func() error {
		s.cloud = lxdtest.New(t, 1)
		return nil
	}))
	s.writeHello()
	s.step("two commands lead to HTTPS", func(s elasticSite) {
		flags := strings.NewReplacer("$EMAIL", "ops@example.com "+rig.ACMEFlags+backupFlags)
		s.followSection(productionPage, "Create the cluster", flags)
		s.followHello(firstBuildSection)
	})
	first := s.on(s.You, helloImage)
	s.step("the cloud is added", elasticSite.addCloud) // before the next push, since it changes the leader
	s.step("a project with data is saved", func(s elasticSite) {
		s.prepareNotes(s.buildNotes(), s.You)
		s.you(applyNotes)
		s.you("curl https://" + notes + "/notes -d 'written under AS'")
		s.awaitNote()
		s.followBackups("Back up now")
	})
	s.try("an unchanged project restarts nothing", (*site).unchangedHelloRestartsNothing)
	receiver, _ := s.roles()
	s.step("a change of the code has a canary", func(s elasticSite) {
		defer s.startLoad(hello)()
		s.on(s.You, "sed -i s/v1/v2/ hello/start.sh")
		s.match(s.followHello("Deploy a change", "--wait", "--wait --verbose"), "sending layer 1 of 1", "CANARY")
	})
	s.step("the engine, the leader and the hosts' images are lost", func(s elasticSite) { s.loseImages(receiver, first) })
	s.step("a rented host serves the image", elasticSite.rentedHostServesHello)
	s.step("the rollback needs no build", func(s elasticSite) {
		s.followHello("Roll back")
		s.awaitHello(4, "v1")
	})
	s.step("all hosts are lost", elasticSite.restoreBuildsAgain)
}

// TestComposePageWithBuilds runs docs/guide/compose.md as it is. TestCompose pulls its images.
func TestComposePageWithBuilds(t *testing.T) {
	tier.Soak(t, "builds-on-hosts")
	s := newSite(t, 1, 2, 3)
	s.needLimits()
	s.needBuilds()
	s.you(s.up())
	s.followComposePage()
}

// needBuilds starts the engine of your computer.
func (s *site) needBuilds() {
	s.Helper()
	s.needCompose()
	tier.NeedNamed(s.T, "docker-buildx")
	if _, err := s.You.Run(s.Context(), "docker buildx version"); err != nil {
		contracttest.NeedProgram(s.T, "docker buildx", "docker-buildx")
	}
	s.on(s.You, `systemctl start docker; printf 'fail\nno-progress-meter\n' >.curlrc`)
}

func (s *site) writeHello() {
	s.must(s.Resolve(s.Context(), hello, s.nodes...))
	s.must(s.PushOfficial(s.Context(), "busybox:1"))
	s.on(s.You, "mkdir hello")
	s.must(s.You.Copy(programs(s.T).Webapp, "/root/hello/webapp"))
	for name, text := range map[string]string{
		"compose.yaml": between(s.page("docs/"+productionPage), "```yaml\n", "```") + helloAdditions,
		"Dockerfile":   helloDockerfile,
		"start.sh":     helloCode,
	} {
		s.must(os.WriteFile(s.You.Path("/root/hello/"+name), []byte(text), 0o644))
	}
}

// followHello runs the commands of a section of the page in the project's directory, and returns their output. The
// replacements are pairs of texts.
func (s *site) followHello(heading string, replacements ...string) string {
	s.Helper()
	replacements = append(replacements, "you$ ", "you$ cd hello; ")
	return s.followSection(productionPage, heading, strings.NewReplacer(replacements...))
}

// awaitHello waits until so many different containers respond, and all have that version.
func (s *site) awaitHello(count int, version string) {
	s.Helper()
	s.await(s.You, "curl -m 5 --fail-early 'https://"+hello+"/?[1-60]' | sort -u", fmt.Sprintf(`^(i-\w+ %s\n?){%d}$`, version, count))
}

func (s elasticSite) addCloud() {
	s.on(s.You, "echo providers: >>"+clusterDirectory+"/asserver.yaml")
	s.follow("Prepare the cloud")
	s.connectCloud()
	s.follow("Add the provider")
	s.follow("Create the host group")
}

func (s *site) unchangedHelloRestartsNothing() {
	defer s.unchanged(instancesOf("web")+" -n hello; asctl -n hello image list -o name", s.You)()
	s.match(s.followHello(firstBuildSection, "web: sent", "web: the cluster has all layers of"), "configuration/web unchanged")
}

// loseImages leaves the first image only in the stores of the leader's followers.
func (s *site) loseImages(leader *rig.Machine, first string) {
	s.on(s.You, loseEngine)
	s.on(leader, "systemctl kill --kill-who=main -s KILL asserver; systemctl stop asserver")
	for _, node := range s.nodes {
		s.await(node, "docker image prune --all --force >/dev/null && docker image ls -q "+first+" | wc -l", "^0$")
	}
}

// rentedHostServesHello leaves each of your hosts the memory for one container, and asks for four.
func (s elasticSite) rentedHostServesHello() {
	for _, node := range s.nodes {
		s.await(s.You, "asctl host update containers/"+node.Name+" --reserved-memory-mib 3300", "updated|unchanged")
	}
	s.you("asctl -n hello group update web --min 4 --max 4 --wait")
	s.you(hostsOf("web")+" -n hello", `\bi-\w+`)
	s.awaitHello(4, "v2")
	if dockertest.UsesContainerdStore() {
		rented := s.awaitMachines(1)[0]
		s.match(s.lxc("exec "+rented+" -- docker info"), `io\.containerd\.snapshotter`)
	}
}

// restoreBuildsAgain runs the three commands of docs/guide/backups.md with an empty build cache.
func (s elasticSite) restoreBuildsAgain() {
	defer s.destroyHosts()()
	s.lxc("delete --force " + s.lxc("list --format=csv --columns=n"))
	s.on(s.You, "systemctl start docker")
	s.match(s.followBackups("Lose everything"), `: sent .* of as\.internal/notes/`)
}
