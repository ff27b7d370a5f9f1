package setup_test

import "fmt"

// needLimits skips a test whose manifests have cpuMillis, if Docker on the hosts would refuse them.
func (s *site) needLimits() {
	s.Helper()
	_, err := s.nodes[0].Run(s.Context(), `cd /sys/fs/cgroup
		ls cpu.max memory.max || ls cpu/cpu.cfs_quota_us memory/memory.limit_in_bytes`)
	if err == nil {
		return
	}
	s.Skipf("NOT TESTED: the hosts cannot limit containers, because this computer has no controllers to give them. "+
		"It needs cpu, memory and pids. %v", err)
}

// limitsHold reads the limits of the README's container, which are half a CPU and 512 MiB, and exceeds that of memory.
func (s *site) limitsHold() {
	s.you(`asctl instance exec shop -- sh -c 'cd /sys/fs/cgroup
		if [ -e cpu.max ]; then
			read quota period <cpu.max
		else
			read quota <cpu/cpu.cfs_quota_us
			read period <cpu/cpu.cfs_period_us
		fi
		echo $quota of $period'`, "50000 of 100000\n")
	const allocate = `asctl job run shop -- python3 -c 'print(len(b"x" * (%d << 20)) >> 20, "MiB fit")'`
	s.you(fmt.Sprintf(allocate, 400), "400 MiB fit")
	s.exits("137", fmt.Sprintf(allocate, 600)) // SIGKILL
	s.cpuIsThrottled()
}

// cpuIsThrottled computes with a limit of 3 % of a CPU, since on a busy computer a container never gets half of one.
func (s *site) cpuIsThrottled() {
	s.you(`asctl apply -f - <<END
kind: Configuration
metadata: {name: slow}
spec: {provider: containers, image: "registry.example.com/shop:1", cpuMillis: 30, memoryMib: 64}
---
kind: Group
metadata: {name: slow}
spec: {minSize: 0, maxSize: 1, configuration: slow}
END`)
	s.you(`asctl job run slow -- python3 -Sc 'import os, time
start = time.monotonic()
end = time.process_time() + 0.04
while time.process_time() < end: pass
print("below a tenth of a CPU:", time.monotonic() - start > 0.4)
os.chdir("/sys/fs/cgroup")
print(open("cpu/cpu.stat" if os.path.isdir("cpu") else "cpu.stat").read())'`, "below a tenth of a CPU: True", "nr_throttled [1-9]")
	s.you("asctl group delete slow --yes --wait")
}
