package packages_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/test/tier"
)

// compose is a directory whose commands talk to a Docker Engine of the test.
type compose struct {
	*testing.T
	engine *dockertest.Engine
}

func (c *compose) try(line string) (string, error) {
	command := exec.Command("nsenter", "--net=/proc/self/fd/3", "sh", "-ec", line)
	command.ExtraFiles = []*os.File{c.engine.Network}
	command.Dir = filepath.Join("..", "..", "deploy", "compose")
	command.Env = append(os.Environ(), "DOCKER_HOST="+c.engine.Endpoint(), "DOCKER_BUILDKIT=0")
	output, err := command.CombinedOutput()
	return string(output), err
}

func (c *compose) run(line string) {
	c.Helper()
	began := time.Now()
	output, err := c.try(line)
	if err != nil {
		log, _ := c.try("docker compose logs --tail 20")
		c.Fatalf("%s: %v: %s\n%s", line, err, output, log)
	}
	c.Logf("%s: %s\n%s", line, time.Since(began).Round(time.Millisecond), output)
}

// TestContainersFormACluster builds the image, and runs what compose.yaml describes.
func TestContainersFormACluster(t *testing.T) {
	tier.Soak(t, "packages")
	t.Parallel()
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	contracttest.NeedProgram(t, "iptables", "iptables")
	tier.NeedNamed(t, "docker-compose")
	if output, err := exec.Command("docker", "compose", "version").CombinedOutput(); err != nil {
		t.Skipf("NOT TESTED: Docker Compose is not installed: %v: %s", err, output)
	}
	build(t)
	files := filepath.Join(directory, "binaries")
	if err := sh(files, "cp /etc/ssl/certs/ca-certificates.crt .; mkdir empty"); err != nil {
		t.Fatal(err)
	}
	engine, err := dockertest.New()
	if errors.Is(err, dockertest.ErrNotRoot) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(engine.Close)
	c := &compose{t, engine}
	c.run("ip link set lo up")
	c.run("docker build --quiet --tag as --file ../Dockerfile " + files)
	c.run("./certificates.sh")
	c.run("docker compose up --detach")
	asctl := "docker compose run --rm -T asctl "
	for end := time.Now().Add(patience); ; {
		output, err := c.try(asctl + "cluster status")
		if err == nil && strings.Contains(output, "may lose 1 node") {
			break
		}
		if time.Now().After(end) {
			t.Fatalf("the nodes form no cluster: %v: %s", err, output)
		}
	}
	c.run(asctl + "configuration create web --provider sim")
	c.run(asctl + "group create web --configuration web --max 2 --desired 2 --wait")
}
