// Package packages_test installs the packages on a machine with a systemd of its own.
package packages_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/asctl/as/test/binaries"
	"github.com/asctl/as/test/tier"
)

// newVersion is the version of new.deb.
const newVersion = "1.2.4"

// directory has what build has made in this run: the binaries, and the packages.
var directory string

func TestMain(m *testing.M) {
	var err error
	if directory, err = os.MkdirTemp("", "as-packages-"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	status := m.Run()
	_ = os.RemoveAll(directory)
	os.Exit(status)
}

// buildOnce builds the packages.
var buildOnce = sync.OnceValue(func() error {
	built, err := binaries.Build()
	if err != nil {
		return err
	}
	return sh(directory, `
		mkdir binaries packages
		cp "$1/asserver" "$1/asctl" binaries
		cd "$SOURCE"
		deploy/package/build.sh "$OLDPWD/binaries" 1.2.3 "$OLDPWD/packages"
		cd "$OLDPWD/packages"
		mv *.deb as.deb
		mv *.rpm as.rpm
	`, built)
})

// build returns a directory with as.deb and as.rpm.
func build(t *testing.T) string {
	t.Helper()
	if err := buildOnce(); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(directory, "packages")
}

// buildNew returns a directory with as.deb, new.deb whose asserver has another version, and the static program webapp.
func buildNew(t *testing.T) string {
	t.Helper()
	files := t.TempDir()
	if err := sh(files, `
		cp "$1/as.deb" .
		dpkg-deb --raw-extract as.deb new
		sed -i "s/^Version: .*/Version: $2/" new/DEBIAN/control
		(cd "$SOURCE"; go build -o "$OLDPWD/new/usr/bin" \
			-ldflags "-s -w -X github.com/asctl/as/internal/sys/version.release=$2" ./cmd/asserver)
		dpkg-deb --root-owner-group -Zgzip -z1 --build new
		rm -r new
		cp "$3" .
	`, build(t), newVersion, binaries.Path(t, "webapp")); err != nil {
		t.Fatal(err)
	}
	return files
}

// sh runs a script in a directory. SOURCE is the root of the module.
func sh(directory, script string, args ...string) error {
	source, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		return err
	}
	c := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	c.Dir, c.Env = directory, append(os.Environ(), "SOURCE="+source)
	if output, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

func TestPackagesInstallRunAndLeave(t *testing.T) {
	tier.Soak(t, "packages")
	if os.Getuid() != 0 {
		t.Skip("only root can boot a machine")
	}
	m := boot(t, build(t))
	for _, format := range []struct{ name, install, list, remove string }{
		{"deb", "dpkg --no-triggers --force-unsafe-io -i /srv/as.deb", "dpkg -L as", "dpkg --no-triggers --force-unsafe-io --purge as"},
		{"rpm", "rpm --install --nodeps /srv/as.rpm", "rpm -ql as", "rpm --erase as"},
	} {
		m.run(format.install)
		files := m.files(format.list)
		if len(files) < 10 {
			t.Errorf("%s has only %q", format.name, files)
		}
		if format.name == "deb" {
			m.checkQuickStart()
		}
		m.run("systemctl enable --now asserver")
		m.await("systemctl show -p StatusText --value asserver", "ready\n")
		m.run("asctl cluster status")
		if format.name == "deb" {
			m.checkUnit()
			m.checkRestarts()
			m.checkProcesses()
		}
		before := m.run("systemctl show -p MainPID --value asserver")
		if format.name == "deb" {
			m.run(format.install) // as an upgrade does
		}
		if after := m.run("systemctl show -p MainPID --value asserver"); after != before {
			t.Errorf("%s: the upgrade restarted the node", format.name)
		}

		m.run(format.remove)
		if _, err := m.try("pgrep -x asserver"); err == nil {
			t.Errorf("%s: the node runs on without its package", format.name)
		}
		for _, file := range files {
			if !m.missing(file) {
				t.Errorf("%s: %s is left behind", format.name, file)
			}
		}
		if m.missing("/var/lib/as/identity") {
			t.Errorf("%s: the data was removed with the package", format.name)
		}
	}
}

// checkQuickStart runs the first example as a user without privileges, who has no asserver in PATH.
func (m *machine) checkQuickStart() {
	m.Helper()
	m.run("systemd-run --unit dev --uid nobody --setenv PATH=/nowhere /usr/bin/asserver --dev")
	m.await("asctl group list >/dev/null && echo ready", "ready\n")
	m.run("asctl example web | asctl apply -f - --wait")
	if body := m.run("curl -fsS http://127.0.0.1:7500/"); !strings.HasPrefix(body, "i-") {
		m.Errorf("the example responds with %q", body)
	}
	m.run("systemctl stop dev")
}

// checkUnit checks what systemd says about the unit, and the user of the process.
func (m *machine) checkUnit() {
	m.Helper()
	m.run("systemd-analyze verify asserver.service")
	m.Log(m.run("systemd-analyze security --threshold=20 --no-pager asserver | tail -n 1")) // fails above 2.0
	if user := m.run("ps -o user= -C asserver"); user != "as\n" {
		m.Errorf("the node runs as %q", user)
	}
	if help := m.run("man asctl; man asserver"); !strings.Contains(help, "asctl group create") || !strings.Contains(help, "initial-cluster") {
		m.Errorf("the manual pages lack commands or keys: %.200s", help)
	}
}

// checkRestarts kills the node, and stops it until systemd finds it stuck.
func (m *machine) checkRestarts() {
	m.Helper()
	m.run(`mkdir -p /run/systemd/system/asserver.service.d
		printf '[Service]\nWatchdogSec=2\n' >/run/systemd/system/asserver.service.d/watchdog.conf
		systemctl daemon-reload; systemctl restart asserver`)
	for restarts, signal := range []string{"KILL", "STOP"} {
		m.run("systemctl kill --signal=" + signal + " asserver")
		m.await("systemctl show -p NRestarts --value asserver", string(rune('1'+restarts))+"\n")
		m.await("systemctl show -p StatusText --value asserver", "ready\n")
	}
}

// checkProcesses runs instances as processes of another user, which outlive the node.
func (m *machine) checkProcesses() {
	m.Helper()
	m.run(`mkdir -p /etc/systemd/system/asserver.service.d
		cp /usr/share/doc/as/process.conf /etc/systemd/system/asserver.service.d/
		cat >>/etc/as/asserver.yaml <<-END
			providers:
			  compute:
			    local: {type: process, directory: /var/lib/as-instances, run-as: "nobody:nogroup", allowed-commands: [/usr/bin/sleep]}
		END
		systemctl daemon-reload; systemctl restart asserver`)
	m.run("systemd-analyze verify asserver.service")
	m.run("asctl configuration create web --provider local -- sleep 1000")
	m.run("asctl group create web --configuration web --max 1 --desired 1 --wait")
	instance := m.run("pgrep -x -u nobody sleep")
	m.run("systemctl restart asserver")
	if after := m.run("pgrep -x -u nobody sleep"); after != instance {
		m.Errorf("a restart of the node changed the instance from process %s to %s", instance, after)
	}
	m.run("rm -r /etc/systemd/system/asserver.service.d; systemctl daemon-reload")
}
