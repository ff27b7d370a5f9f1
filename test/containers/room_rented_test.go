package containers_test

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/providers/dockertest"
	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

// smallEngine gives the engine of a rented machine 1 GiB, and the image box.
const smallEngine = `[Service]
ExecStartPre=/bin/sh /srv/shrink.sh
ExecStartPost=/usr/bin/docker import /srv/box.tar box
`

const shrinkScript = `set -e
mkdir -p /sys/fs/cgroup/memory/docker
echo 1G >/sys/fs/cgroup/memory/docker/memory.limit_in_bytes
[ -e /run/meminfo ] || sh -ec "$(cat /srv/report.sh)" /run/meminfo
`

// rentingFile has a host group whose type has the first number of MiB, and workers that hold the second. dd keeps its
// buffer, since nothing reads it.
const rentingFile = `
kind: Configuration
metadata: {name: host}
spec: {provider: cloud, image: docker, cpuMillis: 2000, memoryMib: %d}
---
kind: Group
metadata: {name: hosts}
spec: {minSize: 0, maxSize: 2, configuration: host, hostGroup: {provider: engines, allowPublicAddress: true}}
---
kind: Configuration
metadata: {name: work}
spec:
  provider: engines
  image: box
  command: [/busybox, sh, -c, "trap exit TERM; /busybox dd if=/dev/zero count=1 bs=%dM | /busybox sleep 3600 & wait"]
---
kind: Group
metadata: {name: work}
spec: {minSize: 1, maxSize: 10, configuration: work}
`

// startRenting returns a shop with LXD as its cloud, and one measured worker.
func startRenting(t *testing.T, typeMiB, workerMiB int) *smallShop {
	needProofOfRoom(t)
	cloud := lxdtest.New(t, 9)
	s := startSmallShop(t, backupOptions{cloud: cloud.URL()}, "")
	busybox, err := exec.LookPath("busybox")
	s.must(err)
	s.must(dockertest.Import(t.Context(), s.hosts["h1"].Client, busybox, "box"))
	image, err := dockertest.Archive(busybox)
	s.must(err)
	s.must(cloud.Share("/srv/box.tar", image))
	s.must(cloud.Share("/srv/report.sh", []byte(reportOneGiB)))
	s.must(cloud.Share("/srv/shrink.sh", []byte(shrinkScript)))
	s.must(cloud.Share("/etc/systemd/system/docker.service.d/small.conf", []byte(smallEngine)))
	s.writeFile("renting.yaml", fmt.Sprintf(rentingFile, typeMiB, workerMiB))
	s.asctl("apply", "--wait", "-f", s.dir+"/renting.yaml")
	s.awaitNeed("default", "work", workerMiB, 2*workerMiB)
	return s
}

// wantSpread waits until the workers serve, and checks that none has ended and how many the fullest host has.
func (s *smallShop) wantSpread(count, mostOnAHost int) {
	s.Helper()
	defer func() {
		s.Log(s.try("instance", "list", "work", "--all", "-o", "wide"))
		s.Log(s.try("explain", "group", "hosts", "--verbose"))
	}()
	s.awaitServing("default", "work", count, count)
	letRoomBeTaken()
	const query = `"\(.instances | length) \([.instances | group_by(.host)[] | length] | max)"`
	got := strings.TrimSpace(s.asctl("instance", "list", "work", "--all", "--jq", query))
	if want := fmt.Sprint(count, " ", mostOnAHost); got != want {
		s.Errorf("the instances in all, and those on the fullest host, are %s; want %s", got, want)
	}
}

func TestASmallHostGetsARentedOneForAScheduledMinimum(t *testing.T) {
	tier.Soak(t, "backup-faults")
	s := startRenting(t, 1100, 200)
	s.proveWithoutKills(func() {
		s.asctl("scheduled-task", "create", "work/day", "--min", "8", "--start-time", time.Now().Add(10*time.Second).Format(time.RFC3339))
		s.wantSpread(8, 4)
	})
}

func TestASmallHostIsRentedAsALargerType(t *testing.T) {
	tier.Soak(t, "backup-faults")
	s := startRenting(t, 2048, 400)
	s.proveWithoutKills(func() {
		s.asctl("group", "set-desired", "work", "4")
		s.wantSpread(4, 2)
	})
}
