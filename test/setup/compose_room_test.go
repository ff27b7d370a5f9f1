package setup_test

import (
	"testing"

	"github.com/asctl/as/internal/providers/lxdtest"
	"github.com/asctl/as/test/tier"
)

// unsizedProject has no memory setting. A worker holds 150 MiB, and then counts itself in Redis.
const unsizedProject = `name: unsized
services:
  redis:
    image: redis:7
    restart: always
    command: [redis-server, --save, ""]
    volumes: [data:/data]
  worker:
    image: python:3
    restart: always
    init: true
    depends_on: [redis]
    command:
      - python3
      - -c
      - |
        import redis, time
        held = b"x" * (150 << 20)
        redis.Redis("redis").incr("starts")
        time.sleep(3600)
    x-as:
      group: {minSize: 2, maxSize: 8}
volumes: {data: }`

// workerRule asks for one worker for each job.
const workerRule = `services:
  worker:
    x-as:
      rules: [{name: jobs, load: {metric: {name: jobs}, perInstance: 1, period: 2s, scaleInWindow: 4s}}]`

// limitContainers gives all containers of a host 1 GiB together. With cgroup v2 they share a slice with its services.
const limitContainers = `cd /sys/fs/cgroup
	if [ -e memory.max ]; then
		systemctl set-property --runtime system.slice MemoryMax=$(( $(cat system.slice/memory.current) + (1 << 30) ))
	else
		mkdir -p memory/docker
		echo 1G >memory/docker/memory.limit_in_bytes
	fi`

const (
	inUnsized    = "export AS_NAMESPACE=unsized; "
	askRedis     = inUnsized + "asctl instance exec redis -- redis-cli "
	redisProcess = askRedis + "info server | grep run_id"
)

// TestServicesWithoutSizesGrowWithoutHarm has two hosts of 1 GiB, and LXD as the cloud.
func TestServicesWithoutSizesGrowWithoutHarm(t *testing.T) {
	tier.Soak(t, "compose")
	s := elasticSite{site: newSite(t, 1, 2, 3)}
	s.needLimits()
	s.must(s.Services.InNetwork(func() error { s.cloud = lxdtest.New(t, 1); return nil }))
	step := func(name string, test func(elasticSite)) {
		s.step(name, func(s elasticSite) {
			defer s.you(inUnsized + "asctl host list; asctl explain group worker --verbose; asctl activity list worker; true")
			test(s)
		})
	}
	s.step("cloud and cluster", elasticSite.prepareSmallHosts)
	step("Redis holds 570 MiB", elasticSite.deployUnsized)
	process := s.on(s.You, redisProcess)
	step("six workers serve", func(s elasticSite) {
		s.you(inUnsized + "asctl group set-desired worker 6 --wait")
		s.await(s.You, askRedis+"get starts", "^6$")
	})
	step("eight do not fit", func(s elasticSite) {
		s.you(inUnsized + "asctl group set-desired worker 8")
		s.await(s.You, inUnsized+"asctl explain group worker | tr -s ' \n' ' '", `lacks \d+ MiB of memory.*as measured`)
		s.await(s.You, inUnsized+hostsOf("worker"), `^(h[12] ?){6,7}$`)
		s.you(inUnsized + "asctl group set-desired worker 6 --wait")
	})
	step("a rule grows onto a rented host", func(s elasticSite) {
		s.follow("Create the host group")
		s.on(s.You, `echo "$1" >rule.yaml`, workerRule)
		s.you("asctl apply -f compose.yaml -f rule.yaml --wait")
		s.awaitMachines(0)
		s.await(s.You, reportJobs("8")+hostsOf("worker"), `^(\S+ ){7}\S+$`)
		s.you(inUnsized+hostsOf("worker"), `\bi-\w+`)
		s.awaitMachines(1)
	})
	step("the host is given back", func(s elasticSite) {
		s.you("sed 's/provider: containers/&, scaleInAfter: 1s/' hosts.yaml | asctl apply -f -")
		s.await(s.You, reportJobs("2")+hostsOf("worker"), `^h[12] h[12]$`)
		s.awaitMachines(0)
	})
	s.you(redisProcess, process)
	const ended = `asctl instance list worker --all --jq '.instances[] | select(.health == "UNHEALTHY").statusReason'`
	s.you(inUnsized+ended, "^$")
}

func reportJobs(count string) string {
	return inUnsized + "asctl metric put worker jobs=" + count + " >/dev/null; "
}

func (s elasticSite) prepareSmallHosts() {
	s.must(s.PushOfficial(s.Context(), "redis:7", "python:3"))
	s.you(s.up())
	s.followRecipe("Prepare the cluster")
	s.follow("Prepare the cloud")
	s.connectCloud()
	s.follow("Add the provider")
	s.awaitHealthy()
	s.you("asctl host cordon containers/h3")
	s.on(s.You, `reserved=$(awk '/MemTotal/ {print int($2 / 1024) - 1024}' /proc/meminfo)
		for host in h1 h2; do asctl host update containers/$host --reserved-memory-mib $reserved; done`)
	for _, node := range s.nodes[:2] {
		s.on(node, limitContainers)
	}
}

func (s elasticSite) deployUnsized() {
	s.on(s.You, `echo "$1" >compose.yaml`, unsizedProject)
	s.you("asctl apply -f compose.yaml --wait")
	s.you(askRedis + "setrange first 298000000 x")
	s.you(askRedis + "setrange second 298000000 x")
	s.await(s.You, inUnsized+"asctl group get redis --jq '.memoryNeed.memoryMib >= 600'", "^true$")
	s.await(s.You, inUnsized+"asctl group get worker --jq '.memoryNeed.memoryMib >= 170'", "^true$")
	for _, node := range s.nodes[:2] {
		const used = "cd /sys/fs/cgroup; cat memory/docker/memory.usage_in_bytes || cat system.slice/memory.current"
		s.match(s.on(node, used), `\b\d{9,}$`) // the containers are in the cgroup that has the limit
	}
}
