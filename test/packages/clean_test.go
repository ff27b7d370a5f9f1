package packages_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/test/tier"
)

// installed installs the package and runs a node. Other tests use the ports of 127.0.0.1.
const installed = `
	apt-get install -y --no-install-recommends /root/as.deb
	install -d -o as -g as /var/lib/as
	address=127.99.74.1
	setpriv --reuid as --regid as --clear-groups \
		asserver --config /etc/as/asserver.yaml --initial-cluster n1=$address:7490 \
		--grpc-addr $address:7400 --http-addr $address:7480 --raft-addr $address:7490 &
	for attempt in $(seq 100); do
		! asctl --addr $address:7400 cluster status || break
		sleep 0.1
	done
	kill $!
	wait $! # fails if the node has failed
	[ $attempt -lt 100 ]
`

// TestDebianPackageNeedsNothingElse installs the package on a new Debian that has its essential packages and apt only.
func TestDebianPackageNeedsNothingElse(t *testing.T) {
	tier.Soak(t, "packages")
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("only root can install a system")
	}
	contracttest.NeedProgram(t, "mmdebstrap", "mmdebstrap")
	c := exec.Command("sh", "-ec", `. /etc/os-release
		exec mmdebstrap --mode=root --variant=apt --format=null --dpkgopt=force-unsafe-io \
			--customize-hook='cp as.deb "$1/root"' --customize-hook='chroot "$1" sh -eux -c "$INSTALLED"' \
			"$VERSION_CODENAME" /dev/null`)
	c.Dir, c.Env = build(t), append(os.Environ(), "INSTALLED="+installed)
	if output, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}
