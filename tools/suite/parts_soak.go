package main

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Folders that several parts watch.
const (
	dockerProvider = "internal/providers/compute/docker"
	balancerCode   = "internal/providers/balancer/builtin internal/autoscaling/overload"
	backupCode     = volumeRecords + " internal/core/moves internal/core/backups internal/core/inspect internal/scheduler/keeper"
	volumeRecords  = "internal/autoscaling/volumes internal/autoscaling/dumps"
	buildCode      = "internal/cluster/layers cmd/asctl/image"
	commandsCode   = "internal/providers/compute/cli examples/commands"
	cloudCode      = "internal/providers/compute/cloud docs/providers"
	composeCode    = "cmd/asctl/compose"
	engineCode     = "internal/core/assess internal/core/lifecycle"
	decisionCode   = engineCode + " internal/core/judge internal/core/upkeep internal/core/reports internal/core/control"
	raftCode       = "internal/cluster"
	setupCode      = "cmd/asctl/setup internal/providers/hostinit"
)

// soakParts returns the parts in the order in which a budget runs those that are equally urgent.
func soakParts() []part {
	return slices.Concat(computingParts(), nodeParts(), engineParts(), serverParts(), hostParts(), outsideParts())
}

// marked returns a part that runs the tests that name it.
func marked(name string, sets ...string) part {
	return partOf(name, step{tiers: []string{name}, flags: twoAtATime}, sets...)
}

func partOf(name string, only step, sets ...string) part {
	p := part{name: name, steps: []step{only}}
	if sets != nil {
		p.programs = programs(sets...)
	}
	return p
}

func (p part) watching(paths ...string) part {
	p.paths = words(strings.Join(paths, " "))
	return p
}

// with adds flags of "go test" to the only step of a part.
func (p part) with(flags ...string) part {
	only := p.steps[0]
	only.flags = slices.Concat(only.flags, flags)
	p.steps = []step{only}
	return p
}

// inHalves lets the tests of a part with one step take turns. It is for long stories that seldom find anything.
func (p part) inHalves() part {
	only := p.steps[0]
	only.period = 2
	p.steps = []step{only}
	return p
}

func (p part) atATime(tests int) part { return p.with("-parallel", strconv.Itoa(tests)) }

func soakTime(usual string) string { return cmp.Or(os.Getenv("SOAK_TIME"), usual) }

func makeStep(target string, variables ...string) step {
	return step{name: target, command: append(words("make --no-print-directory "+target), variables...)}
}

func computingParts() []part {
	const plan = "internal/core/plan"
	return []part{
		// -short samples the exhaustive loops.
		{name: "race", programs: words("gcc"), paths: words("internal cmd"), followsEachChange: true, steps: []step{{
			env: fast, race: true, tiers: words("unit long"), flags: words("-short " + manyPackages),
			packages: slowestFirst, except: slices.Concat(serial, words(raftCode+" test/cluster test/cluster/virtual")),
		}}},
		{name: "days", paths: words(decisionCode + " internal/autoscaling internal/explain"), steps: []step{
			{tiers: words("days"), flags: words("-days.seeds=15 -days.time=" + soakTime("0s"))},
		}},
		{name: "simulations", paths: words(decisionCode + " internal/autoscaling internal/explain " + backupCode), steps: []step{
			{
				name: "seeds", env: fast, tiers: words("simulations"), packages: words(plan), beside: true,
				flags: words("-sim.new=100 -sim.time=" + soakTime("0s")),
			},
			{
				name: "reasons", env: fast, tiers: words("reasons"), packages: words(plan), beside: true,
				flags: words("-sim.reasons -sim.new=5 -sim.steps=3000"),
			},
			{name: "clouds", env: fast, tiers: words("simulations"), except: words(plan)},
		}},
	}
}

func nodeParts() []part {
	faults := []string{"-nemesis.time=" + soakTime("3m"), "-nemesis.seed=0"}
	return []part{
		marked("upgrades").atATime(6).watching("internal/fsm internal/cluster/backup proto"),
		marked("wiped-node").watching(raftCode),
		marked("floods").watching("internal/sys/intake internal/rpc", balancerCode),
		marked("crashes", besideNodes, queues, guests, "mariadbd").atATime(4).watching("internal/scheduler", engineCode),
		// The detector makes whole nodes many times slower, so their tests take turns.
		{name: "raced-nodes", programs: programs(besideNodes, queues, guests, "gcc mariadbd"), paths: words("internal/server"), steps: []step{
			{
				name: "processes", race: true, period: 8, tiers: words("unit real crashes"), packages: words("test/cluster"),
				flags: slices.Concat(twoAtATime, words("-timeout=90m")), // all turns may exceed the usual limit
			},
			{
				name: "virtual time", env: fast, race: true, period: 4, tiers: words("unit long"),
				packages: words(raftCode + " test/cluster/virtual"), flags: words("-short"),
			},
		}},
		marked("nemesis", disks).atATime(10).with(faults...).watching(raftCode),
		marked("amnesia", disks).atATime(10).with(faults...).watching(raftCode),
	}
}

// months returns a part with three new seeds side by side.
func months() part {
	flags := words("-v -month.lanes=3 -timeout=3h -month.time=" + soakTime("0s")) // SOAK_TIME may exceed the usual limit
	seeds := step{tiers: words("month"), flags: flags}
	return partOf("month", seeds, engines, queues, "sidekiq").watching(composeCode, backupCode, "internal/core/plan")
}

func engineParts() []part {
	const forProvider = engines + " podman qemu-aarch64"
	const databases = "postgres mariadbd sqlite3 redis-server"
	provider := words(dockerProvider)
	newest := words("tools/newest_docker.sh")
	withStore := words("tools/newest_docker.sh --containerd-store")
	clustersWithStore := step{command: withStore, period: 3, tiers: words("containerd"), except: provider, flags: twoAtATime}
	return []part{
		months(),
		{name: "containerd", programs: programs(forProvider), steps: []step{
			{name: "the tests of CI", command: withStore, tiers: words("real"), packages: provider, flags: twoAtATime, beside: true},
			{name: "the others", command: withStore, tiers: words("docker containerd"), packages: provider, flags: twoAtATime},
		}},
		{name: "docker", programs: programs(forProvider, "gcc"), steps: []step{
			{name: "Debian's engine", race: true, period: 5, tiers: words("real docker"), packages: provider, flags: twoAtATime, beside: true},
			{name: "the newest engine", command: newest, period: 6, tiers: words("real docker"), packages: provider, flags: twoAtATime},
		}},
		partOf("containerd-clusters", clustersWithStore, forProvider, "docker-buildx").watching(dockerProvider, buildCode),
		marked("containers", engines, releases, "postgres redis-server").inHalves().atATime(3).watching(dockerProvider, "internal/core/plan"),
		marked("projects", lxd, queues, releases, "sidekiq python3 ruby chromium certutil node console-modules").inHalves().atATime(3).
			watching(composeCode, backupCode, "console"),
		marked("builds", engines, "docker-buildx").inHalves().with("-p=2").watching(buildCode),
		marked("backups", rig, releases, databases, "postgres-17 pgvector redis-8 valkey-server").inHalves().atATime(3).
			watching(backupCode, "docs/operate/postgresql.md"),
		marked("repository", rig, databases), // its tests judge by the clock, so they run alone
		marked("backup-faults", rig, releases, databases, queues, "sidekiq").watching(backupCode, dockerProvider),
		marked("compose-files", engines).atATime(6).with("-v").watching(composeCode),
	}
}

func serverParts() []part {
	return []part{
		marked("programs", servers).watching(balancerCode),
		marked("mistakes", servers).watching("internal/explain"),
		marked("browsers", servers).watching(balancerCode),
		marked("habits", servers).watching(balancerCode),
		marked("growth", servers, django).inHalves().watching(balancerCode, "internal/autoscaling/scaling"),
		marked("routes", servers, django, "curl").inHalves().watching(balancerCode),
	}
}

func hostParts() []part {
	const stack = rig + " " + django + " " + queues + " nginx mmdebstrap"
	return []part{
		marked("setup", stack, releases).inHalves().watching(setupCode, "docs/guide/production.md"),
		marked("lost-hosts", stack, "python3-aiosmtpd").inHalves().
			watching(setupCode, "internal/explain/alerting docs/operate/host-failures.md"),
		marked("recipes", stack, lxd).inHalves().watching("examples docs/guide"),
		marked("compose", stack, lxd, "mariadbd").inHalves().watching(composeCode, commandsCode, "docs/guide/compose.md"),
		marked("proxied", stack).watching("internal/core/judge internal/core/upkeep"),
		marked("volumes", stack).inHalves().
			watching(backupCode, setupCode, "docs/guide/backups.md docs/operate/snapshots.md docs/applications/move-volumes.md",
				"docs/security/offboarding.md"),
		{name: "builds-on-hosts", programs: programs(stack, lxd, "docker-buildx"), paths: words(buildCode + " docs/guide"), steps: []step{
			{name: "the guide", tiers: words("builds-on-hosts"), flags: twoAtATime, beside: true},
			{name: "mixed stores", command: words("tools/newest_docker.sh --containerd-store"), tiers: words("mixed-stores"), flags: twoAtATime},
		}},
		marked("front-door", rig, "mmdebstrap").inHalves().watching(setupCode, "docs/setup/front-door.md"),
		marked("debian13", stack, releases, lxd).inHalves().watching(setupCode),
		marked("kernel", rig, "mmdebstrap qemu-system-x86_64 mkfs.ext4").watching("internal/providers/hostinit"),
		marked("packages", packaging, "mmdebstrap postgres prometheus").inHalves().watching("deploy docs/setup/by-hand.md"),
		marked("demos", lxd, guests, "make postgres prometheus").inHalves().watching("internal/providers/compute/libvirt"),
	}
}

func outsideParts() []part {
	newest := func(name, program, packages string) step {
		return step{
			name: name, command: []string{"tools/newest.sh", name, program},
			tiers: words("real"), packages: words(packages), flags: twoAtATime,
		}
	}
	fuzz := makeStep("fuzz", "GOGC=400", "FUZZ_TIME="+cmp.Or(os.Getenv("FUZZ_TIME"), "15s"))
	openstack := step{command: words("tools/openstack/run.sh"), tiers: words("openstack"), flags: twoAtATime}
	dialects := step{
		command: words("test/dialects/run.sh"), module: "test/dialects", tiers: words("dialects"), flags: words("-parallel 10"),
	}
	return []part{
		{
			name: "other-providers", target: "test-real",
			programs: programs(lxd, guests, "gcc nft socat nginx caddy postgres mariadbd prometheus redis-server pebble python3-aiosmtpd"),
			steps: []step{{
				race: true, tiers: words("real"), flags: words("-p 3 -parallel 2"),
				packages: words("internal/providers/compute/... internal/..."), except: words(dockerProvider),
			}},
		},
		marked("clouds", lxd, "gitea python3 aws-clients moto postgres").inHalves().atATime(3).watching(cloudCode, "docs/guide/machines.md",
			"internal/providers/compute/hetzner internal/providers/compute/incus", "internal/providers/compute/proxmox", commandsCode),
		partOf("openstack", openstack, "curl ip python3 openstack").inHalves().
			watching(cloudCode, commandsCode, "internal/providers/compute/openstack"),
		partOf("dialects", dialects, "aws-clients python3-boto3 prometheus ip").watching("internal/rpc/dialects"),
		{name: "newest", programs: programs(queues, "postgres mariadbd prometheus redis-server busybox sidekiq"), steps: []step{
			newest("postgresql", "postgres", "internal/providers/accesslist/postgres internal/providers/metricsource/sql"),
			newest("prometheus", "prometheus", "internal/providers/metricsource/prometheus"),
			newest("valkey-server", "valkey-server", "internal/providers/metricsource/redis"),
			{
				name: "workers", command: words("tools/newest_workers.sh"), tiers: words("newest"),
				packages: words("cmd/asctl/compose/translate"), flags: words("-parallel 4"),
			},
		}},
		marked("manual", "mkdocs-material chromium node node-programs").watching("docs README.md"),
		partOf("fuzz", fuzz).watching("internal/fsm cmd/asctl/manifest"),
		partOf("benchmarks", makeStep("bench-short"), rig, "caddy docker-compose postgres redis-server").watching("bench"),
		partOf("platforms", makeStep("release")).watching("go.mod tools/release.sh tools/build-static.sh"),
	}
}
