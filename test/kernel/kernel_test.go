package kernel_test

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"github.com/asctl/as/test/rig"
	"github.com/asctl/as/test/tier"
)

const (
	inWeb    = "asctl -n notes instance exec web -- "
	inDB     = "asctl -n notes instance exec db -- "
	doctor   = "asctl -n notes doctor || true"
	readNote = inWeb + "wget -qO- http://db:8080/note"
)

// enforcedLimits matches the output of testdata/limits.sh.
var enforcedLimits = []string{
	"^20000 100000$", "^67108864$", "^nr_throttled [1-9]", "^8 MiB: status 0$", "^100 MiB: status 137$",
}

// The steps share one machine and two containers, because each start takes long.
func TestAHostWithItsOwnKernel(t *testing.T) {
	tier.Soak(t, "kernel")
	h := bootHost(t)
	h.step("it is like a new server", (*host).isLikeANewServer)
	h.try("the rig enforces limits on it", (*host).rigEnforcesLimits)
	h.step("cluster up", (*host).clusterUp)
	h.try("the unit hides only processes", (*host).unitHidesOnlyProcesses)
	h.step("a Compose file has names and a volume", (*host).applyCompose)
	h.try("memory has scores and a use", (*host).memoryHasScoresAndAUse)
	h.try("a kill by the host is reported", (*host).hostKillIsReported)
	h.try("limits hold and their kill is reported", (*host).limitsHold)
	h.try("containers are measured", (*host).containersAreMeasured)
	h.step("all is back after a reboot", (*host).reboot)
	h.try("names work although AppArmor denies signals", (*host).deniedSignals)
}

func (h *host) isLikeANewServer() {
	h.you("ip -brief link show up", `\Alo .*\n\z`)
	h.on("cat /etc/debian_version; uname -rv; dpkg-query -W systemd apparmor docker.io containerd runc", `\A13\.`)
	h.on("stat -fc %T /sys/fs/cgroup", "^cgroup2fs$")
	h.on("docker info -f '{{.CgroupDriver}} {{.CgroupVersion}} {{.SecurityOptions}} {{.DriverStatus}}'",
		"^systemd 2 ", "name=apparmor", `io\.containerd\.snapshotter`)
}

// rigEnforcesLimits starts the rig in a unit of systemd, and in a plain cgroup that it shares with a shell.
func (h *host) rigEnforcesLimits() {
	build := exec.CommandContext(h.Context(), "go", "build", "-o", h.vm.You.Path("/tmp/righost"), "./testdata/righost")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := build.CombinedOutput(); err != nil {
		h.Fatalf("%s: %v\n%s", build, err, output)
	}
	h.you(`tar -c limits.sh -C /tmp righost | ssh h1 tar -x -C /srv
		tar -ch -C /bin busybox | ssh h1 'cat >/srv/image.tar'`)
	const righost = `/srv/righost 'systemctl start docker
		docker import /srv/image.tar box
		docker run -i --network none --cpus 0.2 --memory 64m box /busybox sh </srv/limits.sh'`
	h.on("systemd-run --scope --slice user-rig "+righost, enforcedLimits...)
	h.on("cd /sys/fs/cgroup; mkdir -p some/shell; echo $$ >some/shell/cgroup.procs; "+righost+"; cat /proc/$$/cgroup",
		append(enforcedLimits, "^0::/some/shell/as-tests$")...)
	h.on("find /sys/fs/cgroup -name 'as-machine-*'", `\A\z`)
}

func (h *host) clusterUp() {
	h.on("docker pull -q " + rig.RelayImage) // beside a launch, unpacking it may outlast the timeout
	h.you("asctl cluster up " + rig.VirtualLogin)
	h.await("asctl host list", `h1 .*READY`)
}

func (h *host) unitHidesOnlyProcesses() {
	const node = "/proc/$(systemctl show -p MainPID --value asserver)"
	h.on("grep ' /proc ' "+node+"/mounts", "hidepid=invisible")
	h.on("head -n 1 "+node+"/root/proc/meminfo", "^MemTotal")
	h.on("ss -Hltn sport = 7400", `^LISTEN +\d+ +4096 `) // without net.core.somaxconn, Go's backlog is 128
}

func (h *host) applyCompose() {
	h.you("asctl apply -f compose.yaml --wait")
	h.you(inDB+"sh -c 'echo milk >/data/note; cat /proc/1/attr/current'", `^docker-default \(enforce\)$`)
	h.await(readNote, "^milk$")
}

// memoryHasScoresAndAUse has the kernel choose between a database of 300 MiB and a job of 20. Each dd holds its buffer, since
// nothing reads it. The kernel acts as if it had no memory left.
func (h *host) memoryHasScoresAndAUse() {
	const hold = "dd if=/dev/zero count=1 bs=%dM | sleep 1000"
	const use = "asctl host list --jq '.hosts[0].usedMemoryMib | ., . >= %d and . < %d'"
	h.you(inDB+"cat /proc/1/oom_score_adj", "^0$")
	h.you(inWeb+"cat /proc/1/oom_score_adj", "^0$")
	h.you(fmt.Sprintf(inDB+"sh -c '("+hold+") >/dev/null 2>&1 </dev/null &'", 300))
	h.await(fmt.Sprintf(use, 300, 400), "^true$")
	h.on(fmt.Sprintf("docker run -d --name own --network none busybox:1 sh -c '"+hold+"'", 200))
	h.await(fmt.Sprintf(use, 500, 620), "^true$")

	h.you(fmt.Sprintf("asctl -n notes job run web --detach -- sh -c '"+hold+"'", 20))
	h.await("ssh h1 ps -C dd -o oomadj=", `^ *900$`)
	h.on("echo f >/proc/sysrq-trigger")
	h.await("ssh h1 dmesg | grep Killed", `\(dd\) .*oom_score_adj:900$`)
	h.you(inDB + "pidof dd")

	h.you(inDB + "killall dd")
	h.on("docker rm -f own")
	h.you("asctl -n notes job cancel --yes $(asctl -n notes job list web --jq '.jobs[0].name') || true") // it may have ended
	h.await("ssh h1 '! docker ps -q --filter label=as.job | grep .'")
}

// hostKillIsReported has the host's kernel act as if it had no memory left. Only the container's cgroup tells that its
// own limit was not the cause.
func (h *host) hostKillIsReported() {
	h.you(inWeb + "sh -c 'sleep 1000 >/dev/null 2>&1 & echo 1000 >/proc/$!/oom_score_adj'")
	h.on("echo f >/proc/sysrq-trigger")
	h.await(doctor, "group/web +HOST_OUT_OF_MEMORY")
}

func (h *host) limitsHold() {
	h.you(inWeb+`sh -c "$(cat limits.sh)"`, enforcedLimits...)
	h.await(doctor, "memory limit of 64 MiB has killed")
}

func (h *host) containersAreMeasured() {
	const spin = `timeout 10 sh -c "while :; do :; done"`
	h.you(inWeb + "sh -c '" + spin + "; wget -qO- http://db:8080/note'")
	h.awaitPeak("web", "cpu_utilization", ". > 50")
	h.awaitPeak("web", "cpu_throttled", ". > 20")
	h.awaitPeak("web", "memory_utilization", ". > 0 and . <= 100")
	h.awaitPeak("web", "network_in", ". > 0")
	h.awaitPeak("web", "network_out", ". > 0")

	// Two processes without a limit wait for the only CPU, which the engine's statistics do not show.
	h.you(inDB + "sh -c '" + spin + " & " + spin + " & wait'")
	h.awaitPeak("db", "cpu_pressure", ". > 50")
	h.awaitPeak("db", "cpu_throttled", ". == 0")
}

// awaitPeak waits until the highest sample of a metric meets a condition of jq.
func (h *host) awaitPeak(group, metric, condition string) {
	h.Helper()
	const query = "asctl -n notes metric query %s %s --source provider --statistic MAXIMUM --since 10m " +
		"--jq '[.points[].value] | max | ., (%s)'"
	h.await(fmt.Sprintf(query, group, metric, condition), "^true$")
}

func (h *host) reboot() {
	h.must(h.vm.Reboot(h.Context()))
	h.await(readNote, "^milk$")
	h.await("asctl host list", `h1 .*READY`)
	h.await(`asctl -n notes instance list --jq '[.instances[].state] | join(" ")'`, "^IN_SERVICE IN_SERVICE$")
}

// deniedSignals sets AppArmor up as some kernels of Ubuntu have it. New containers then get a stack of two profiles,
// with which their processes cannot signal each other, so a relay cannot reload.
func (h *host) deniedSignals() {
	h.on("sysctl kernel.apparmor_restrict_unprivileged_unconfined=1; apparmor_parser -R /etc/apparmor.d/runc")
	h.you("asctl apply -f denied.yaml --wait")
	h.await("asctl -n denied instance exec client -- wget -qO- http://files:8080/passwd", "^root:")
	h.await("ssh h1 journalctl -q -u asserver | grep relay", "Permission denied.*load its profile runc")
}
