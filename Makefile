GO    := go
BUILD := $(GO) build

.PHONY: help
help: ## Show the targets.
	@awk -F':.*## ' '/^[a-z-]+:.*## / {printf "  %-14s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: linux-only
linux-only:
	@test "$$($(GO) env GOOS)" = linux || { \
		echo "asserver runs only on Linux, so use a Linux machine for this target."; \
		echo "To manage Linux hosts from here, run: make release PLATFORMS=$$($(GO) env GOOS)/$$($(GO) env GOARCH)"; \
		exit 1; }

.PHONY: build
build: linux-only ## Build asserver, asctl and the examples into bin/.
	$(BUILD) -o bin/ ./cmd/asserver ./cmd/asctl
	CGO_ENABLED=0 $(BUILD) -o bin/as-webapp ./examples/webapp
	$(BUILD) -o bin/as-receiver ./examples/receiver
	$(BUILD) -o bin/as-provider-shell ./examples/provider-shell

# The version that released binaries tell.
RELEASE ?= $(shell sed -n 's/^const Number = "\(.*\)"/\1/p' internal/version/version.go)

.PHONY: static
static: linux-only
	tools/build-static.sh $(RELEASE:v%=%) bin/static ./cmd/asserver ./cmd/asctl

.PHONY: release
release: ## Build archives for Linux and macOS, with checksums, into bin/release (RELEASE; PLATFORMS, such as darwin/arm64).
	$(FAST) tools/release.sh $(RELEASE:v%=%) bin/release $(PLATFORMS)

.PHONY: packages
packages: static ## Build a .deb and an .rpm for this architecture into bin/packages (RELEASE).
	deploy/package/build.sh bin/static $(RELEASE:v%=%) bin/packages

.PHONY: image
image: static ## Build the container image "as" (Docker).
	cp /etc/ssl/certs/ca-certificates.crt bin/static/
	mkdir -p bin/static/empty
	docker build --tag as --tag as:$(RELEASE:v%=%) --file deploy/Dockerfile bin/static

.PHONY: demo
demo: build ## Watch a cluster scale, lose its leader, heal, scale in, deploy and roll back (about a minute).
	$(BUILD) -o bin/as-demo ./examples/demo
	@PATH="$(CURDIR)/bin:$$PATH" bin/as-demo

.PHONY: demo-real
demo-real: build ## The same with containers, HAProxy, PostgreSQL and Prometheus, which are installed if they are missing (root).
	tools/install.sh dockerd iptables haproxy postgres prometheus ip
	$(BUILD) -o bin/as-demo ./examples/demo
	@PATH="$(CURDIR)/bin:$$PATH" bin/as-demo --real

.PHONY: demo-hosts
demo-hosts: build ## Spread containers and virtual machines over three hosts, switch one off and drain another (root; installs Docker and libvirt).
	tools/install.sh dockerd iptables haproxy ip tini libvirtd virsh qemu-system-x86_64 qemu-img dnsmasq \
		guest-kernel busybox syslinux mcopy mkfs.vfat
	$(BUILD) -o bin/as-demo ./examples/demo
	@PATH="$(CURDIR)/bin:$$PATH" bin/as-demo --hosts

.PHONY: demo-elastic
demo-elastic: build ## Buy hosts for containers as load rises, lose the leader, and give them back (root; installs Docker and LXD).
	tools/install.sh lxd guest-cloud-init busybox dnsmasq dockerd iptables sshd systemctl tini ip
	$(BUILD) -o bin/as-demo ./examples/demo
	@PATH="$(CURDIR)/bin:$$PATH" bin/as-demo --elastic

.PHONY: run
run: build ## Run three nodes on loopback and a group under a varying load, to watch in the console, until Ctrl-C.
	$(BUILD) -o bin/as-demo ./examples/demo
	@PATH="$(CURDIR)/bin:$$PATH" bin/as-demo --load

# Property tests draw the same cases in each run, so that they fail for what was changed. `make explore` draws new ones.
export RAPID_SEED   ?= 1
export RAPID_CHECKS ?= 50
# Go's test cache does not see these two, so other values bypass it.
RERUN := $(if $(filter-out 1/50,$(RAPID_SEED)/$(RAPID_CHECKS)),-count=1)

# Many tests wait, so more packages run at a time than there are cores. `make lint` runs vet.
JOBS ?= $(shell echo $$(($$(getconf _NPROCESSORS_ONLN) + 2)))
TEST := $(GO) test -vet=off -timeout 40m $(RERUN)
# Fewer garbage collections make the compiler and the linker faster.
FAST := GOGC=400
# A program with the race detector would sleep for a second when it exits.
export GORACE ?= atexit_sleep_ms=0

MODULE   := github.com/asctl/as
listed    = $(shell $(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' $(1) | grep -Ev '^$(MODULE)/($(2))$$')
# Packages whose tests all need real processes, root or outside programs.
LISTS    := $(addprefix internal/providers/accesslist/,mariadb nftables postgres)
HEAVY    := test/(clouds|cluster|compose|containers|nemesis|packages|programs|setup|vms)|$(shell echo $(LISTS) | tr ' ' '|')
# Packages whose tests run on one goroutine.
SERIAL   := internal|internal/(access|autoscaling.*|control.*|explain|lifecycle|plan|reports|simulate|upkeep)|cmd/asctl/(command|manifest|resource)|proto/.*|tools/.*
# The slowest packages start first. Those that mostly wait come next, while the cores have other work.
SLOWEST  := ./test/cluster/virtual ./internal/cluster ./internal/rpc ./internal/providers/compute/process ./internal/server \
	./internal/providers/balancer/builtin ./internal/plan ./internal/scheduler ./internal/fsm ./internal/control ./internal/upkeep
# Packages with a test that needs root or runs an outside program.
ROOT     := internal/audit internal/providers/compute/process
OUTSIDE   = $(addprefix ./,$(sort $(LISTS) $(ROOT) $(patsubst %/,%,$(dir $(shell grep -rlE --include='*_test.go' \
	'Need(Outside|Program|Guests)|(libvirt|lxd|prometheus)test\.' bench cmd internal plugin)))))
# The programs of test/rig.
RIG      := busybox curl dnsmasq docker-registry dockerd haproxy ip iptables pebble ssh sshd sudo systemctl
# Packages that take longest to compile or to run are left to `make test-long`.
LONG     := test/cluster/virtual internal/cluster internal/plan internal/scheduler internal/fsm bench bench/quality \
	examples/demo tools/failures

# These targets run their steps below a program that ends a failed run with the names of the failed tests.
.PHONY: test test-long test-race test-real
test test-long test-race test-real: linux-only
	@$(FAST) $(BUILD) -o bin/as-failures ./tools/failures
	@bin/as-failures $(MAKE) --no-print-directory $@-steps

.PHONY: test-steps test-units test-processes
test: ## Run unit tests, and a few on real processes. Needs only Go, git and make.
test-steps:
	@# Both of the following need these, and would compile them twice.
	$(FAST) $(BUILD) ./internal/server ./cmd/asctl/command
	@$(MAKE) --no-print-directory -j2 -k test-units test-processes
	@echo "Left to other targets:"
	@echo "  make test-long   simulations, clusters in virtual time, the scheduler, the replicated state"
	@echo "  make lint        format, vet, golangci-lint, the protos, generated files, the console"
	@echo "  make test-race   the race detector"
	@echo "  make test-real   clusters of real processes, outside programs, packages, demos, virtual machines, faults (root)"
	@echo "  make soak        more seeds, exhaustive loops under the race detector, half an hour of faults (root)"

test-units:
	@AS_TEST_OUTSIDE=skip $(FAST) $(TEST) -p $(JOBS) $(call listed,$(SLOWEST) ./...,$(HEAVY)|$(shell echo $(LONG) | tr ' ' '|'))

# -count=1: Go's test cache does not know the sources of the binaries that a test builds.
test-processes:
	@$(TEST) -count=1 -parallel 3 ./test/cluster \
		-run $(call named,WorkflowIsInTheEventLogInOrder $(EARLIER))

.PHONY: test-long-steps
test-long: ## Run the unit, simulation and virtual-time tests that take longest. Needs only Go, git and make.
test-long-steps:
	@AS_TEST_OUTSIDE=skip $(FAST) $(TEST) -p $(JOBS) $(addprefix ./,$(LONG))

# -short samples the exhaustive loops and properties that `make test` and `make test-long` run in full. Whole nodes
# get the detector as real processes in `make test-real`, and in virtual time in `make soak`. That also has the tests of
# internal/cluster, whose code runs here below those of the scheduler, the API and the server.
.PHONY: test-race-steps
test-race: ## Run the tests of packages with goroutines or unsafe code under the race detector (gcc).
test-race-steps:
	@AS_TEST_OUTSIDE=skip $(FAST) $(TEST) -race -short -p $(JOBS) $(call listed,$(SLOWEST) ./...,$(HEAVY)|$(SERIAL)|test/cluster/virtual|internal/cluster)

# Clusters on network namespaces and disks of their own, under faults drawn from a seed. Most faults are waiting,
# so the clusters are attacked side by side.
NEMESIS := $(GO) test -vet=off -count=1 -parallel 10 ./test/nemesis

# -v shows the grid also if the tests pass.
PROGRAMS := $(TEST) -count=1 -v ./test/programs
SERVERS  := dockerd iptables ip tini gunicorn puma uvicorn python3-websockets node tomcat nginx php-fpm \
	chromium python3-django python3-whitenoise docker-registry redis-server python3-rq celery
NODE_PROGRAMS := npm ci --prefix test/programs/node --no-audit --no-fund

# Joins words into a pattern that matches the tests with these names.
named = '^Test($(shell echo $(1) | tr ' ' '|'))$$'
# Long tests of real processes that only `make soak` runs. Each has a relative in `make test-real` or in virtual time.
SOAK_ONLY := LeaderKilledWhileHooksHold LeaderKilledInTheMiddleOfEachMove LeaderKilledWhileZonesAreRebalanced \
	LeaderKilledWhileMachinesChange GroupsConvergeWhateverTheirEngineDoes GroupsConvergeWhateverTheirPartsDo \
	RandomKillsEndInOrder FloodsOfUnfinishedRequestsAreBounded InterruptedSetupIsFinishedAndCertificatesAreRenewed \
	DebianPackageNeedsNothingElse IncusSurvivesFaults
# `make test` runs these.
EARLIER   := ReadmeAndTourWork WaitsOutliveTheLeader

# CI=true fails a test whose program is missing. More tests at a time would overload two cores. The virtual
# machines need both, and so do the demos, whose requests have five seconds.
.PHONY: test-real-steps
test-real: ## Test with real clusters, outside programs, packages, demos, virtual machines and faults (root; installs what is missing).
test-real-steps: export CI := true
test-real-steps:
	tools/install.sh gcc curl ip nft mkfs.ext4 haproxy socat nginx caddy postgres mariadbd prometheus systemctl rpm man ps mmdebstrap \
		dockerd iptables docker-compose libvirtd virsh qemu-system-x86_64 qemu-img dnsmasq tini \
		guest-kernel busybox syslinux mcopy mkfs.vfat chromium node podman gunicorn python3-django python3-psycopg2 \
		ssh sshd sudo docker-registry pebble python3-aiosmtpd lxd guest-cloud-init $(SERVERS)
	$(NODE_PROGRAMS)
	@status=0; \
	$(TEST) -race -count=1 -p 2 -parallel 2 $(OUTSIDE) || status=1; \
	tools/test-newest.sh || status=1; \
	$(TEST) -race -count=1 -p 2 -parallel 2 -skip $(call named,$(SOAK_ONLY) $(EARLIER)) \
		./test/cluster ./test/setup ./test/containers ./test/packages ./test/clouds || status=1; \
	$(TEST) -count=1 -p 1 ./examples/demo ./test/vms || status=1; \
	$(PROGRAMS) || status=1; \
	$(MAKE) --no-print-directory test-console || status=1; \
	$(MAKE) --no-print-directory test-dialects || status=1; \
	$(NEMESIS) -timeout 20m || status=1; \
	exit $$status

.PHONY: test-console
test-console: ## Test the web console in a browser, against three nodes; a part of test-real (Node.js, Chromium).
	$(BUILD) -o bin/ ./cmd/asserver ./cmd/asctl
	tools/console.sh run vitest run

.PHONY: test-dialects
test-dialects: ## Test the APIs of AWS, Alibaba and Huawei with their own clients; a part of test-real (root; installs the clients).
	tools/install.sh aws-clients python3-boto3 prometheus ip
	test/dialects/run.sh $(TEST) -count=1 -parallel 10 .

.PHONY: test-programs
test-programs: ## Take real servers through overload, deploys and mistakes, and print what visitors got; a part of soak (root; installs the servers; ONLY).
	tools/install.sh $(SERVERS)
	$(NODE_PROGRAMS)
	CI=true SOAK=1 $(PROGRAMS) -timeout 2h -run '$(or $(ONLY),TestPrograms)'

.PHONY: check-compose
check-compose: linux-only ## Compare the containers of AS with those of Docker Compose, for the files of a directory; a part of soak (root; FILES, AT_LEAST).
	tools/install.sh dockerd iptables ip tini haproxy busybox docker-registry docker-compose
	CI=true COMPOSE_FILES=$(abspath $(FILES)) COMPOSE_AT_LEAST=$(AT_LEAST) $(TEST) -count=1 -v -parallel 6 -timeout 30m ./test/compose

.PHONY: test-openstack
test-openstack: ## Test the provider against real OpenStack services (root, Debian 12; downloads them to ~/.cache/as-openstack).
	tools/install.sh curl ip
	$(GO) list -deps -test ./test/clouds ./cmd/... >/dev/null # downloads modules: the tests have no network
	tools/openstack/run.sh $(GO) test -vet=off -count=1 -timeout 40m -v -run OpenStack ./test/clouds

.PHONY: soak
soak: ## Attack clusters for half an hour with faults of a new seed, flood one, kill leaders at every moment, upgrade in every order, and simulate more seeds (root; SOAK_TIME, SOAK_SEED).
	$(TEST) -count=1 ./internal/plan -run '^Test(Deploy|Job|Host)?Simulation$$' -sim.seeds=10 -sim.deploys=1000 -sim.jobs=1500 -sim.hosts=1000
	$(TEST) -count=1 ./internal/plan -run '^Test(Rental|Volume)Simulation$$' -sim.rentals=1500 -sim.volumes=1500
	$(TEST) -count=1 ./internal/plan -run 'Simulation$$' -sim.reasons
	tools/install.sh celery redis-server python3-rq tini postgres podman python3-aiosmtpd mmdebstrap qemu-aarch64 $(RIG) \
		docker-compose mariadbd nginx gunicorn python3-django python3-psycopg2
	SOAK=1 $(TEST) -count=1 -run TestCloud ./internal/scheduler
	@$(MAKE) --no-print-directory bench-short
	$(GO) test -vet=off -race -count=1 -timeout 2h ./internal/cluster ./internal/fsm ./internal/metrics ./internal/scheduler ./test/cluster/virtual
	SOAK=1 $(GO) test -count=1 -timeout 1h -v -run 'TestFloods|TestLeaderKilled|TestNodesAreExchanged' ./test/cluster
	SOAK=1 $(GO) test -vet=off -race -count=1 -timeout 2h -parallel 2 -skip TestFloods ./test/cluster
	SOAK=1 $(TEST) -count=1 -timeout 3h -p 1 -parallel 2 ./test/setup ./test/packages ./test/clouds
	SOAK=1 $(TEST) -count=1 -run 'AddedHost|OverSSH|Volume|InTheInstance|OneImage|WhatALimit|PlainEngines|ServiceNames|KeepImage|Compose' ./test/containers
	SOAK=1 $(TEST) -count=1 ./internal/providers/compute/docker
	SOAK=1 tools/newest_docker.sh $(TEST) -count=1 ./internal/providers/compute/docker
	@$(MAKE) --no-print-directory test-programs ONLY=.
	@$(MAKE) --no-print-directory check-compose
	@$(MAKE) --no-print-directory test-openstack
	$(NEMESIS) -v -timeout 2h -nemesis.time=$(or $(SOAK_TIME),30m) -nemesis.seed=$(or $(SOAK_SEED),0)

.PHONY: explore
explore: ## Look for new failures: property tests and simulations from seeds of their own, until one fails.
	@while seed=$$(od -An -N3 -tu4 /dev/urandom | tr -d ' '); do echo "seed $$seed"; export RAPID_SEED=$$seed RAPID_CHECKS=100; \
		$(TEST) -count=1 ./internal/autoscaling ./internal/cluster/journal ./internal/control ./internal/fsm ./internal/upkeep || exit 1; \
		$(TEST) -count=1 ./internal/plan -sim.seed=$$seed || exit 1; \
	done

.PHONY: fuzz
fuzz: ## Look for bytes that break what reads them, 30 s for each target (FUZZ_TIME).
	@git grep -n '^func Fuzz' -- '*_test.go' | sed -E 's/^(.*)\/[^/]*:[0-9]+:func (Fuzz[A-Za-z]*).*/\1 \2/' | while read -r package target; do \
		$(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(or $(FUZZ_TIME),30s) -fuzzminimizetime 100x ./$$package || exit 1; done

.PHONY: bench
bench: build ## Measure three nodes, and report what is worse by a quarter than in bench/results.
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench

.PHONY: bench-short
bench-short: build ## Check in a few minutes that every measurement works; a part of soak (root; installs what is missing).
	tools/install.sh caddy redis-server $(RIG)
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --short --before bin/asserver
	bin/as-bench --short --before bin/asserver --only POOL,POOL-TARGETS,POOL-DEPLOY,WAKE-CONTAINER,CLUSTER-UP,LAUNCH-SSH,JOB,SERVICE-NAMES

.PHONY: bench-peers
bench-peers: build ## The same with etcd beside it, in the same run (BEFORE: an earlier asserver, too).
	cd bench/peers && $(GO) build -o ../../bin/as-bench-etcd .
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --peers bin/as-bench-etcd $(if $(BEFORE),--before $(BEFORE))

RELEASED        := $(shell sed -n 's/^released=//p' tools/lint.sh)
RELEASED_SERVER := bin/$(RELEASED)/asserver

$(RELEASED_SERVER):
	source=$$(mktemp -d) && trap 'rm -rf "$$source"' EXIT && git archive $(RELEASED) | tar -x -C "$$source" && \
		cd "$$source" && $(BUILD) -o $(CURDIR)/$@ ./cmd/asserver

.PHONY: bench-pool
bench-pool: build $(if $(BEFORE),,$(RELEASED_SERVER)) ## Measure the built-in balancer's CPU time for a request, beside caddy, haproxy and the previous release (BEFORE: another asserver).
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only POOL,POOL-TARGETS,POOL-DEPLOY --repeat 31 --duration 500ms --before $(or $(BEFORE),$(RELEASED_SERVER))

.PHONY: bench-deploys
bench-deploys: build ## Measure the first response of a sleeping group, warm pools and a refresh. The container needs root and dockerd.
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only WAKE,WAKE-CONTAINER,WARM,REFRESH

.PHONY: bench-setup
bench-setup: build ## Measure "asctl cluster up" on three hosts, beside one; a launch over SSH, beside TLS; a job, beside "docker run" (root; installs what is missing).
	tools/install.sh $(RIG)
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only CLUSTER-UP,LAUNCH-SSH,JOB

.PHONY: bench-names
bench-names: build ## Measure queries to Redis through a service name, beside a pool, and a relay's memory (root; installs what is missing).
	tools/install.sh dockerd iptables ip haproxy busybox redis-server
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only SERVICE-NAMES --repeat 15

.PHONY: bench-quality
bench-quality: ## Compare the predictive rule with models of other autoscalers on the *.csv of a directory (TRACES; QUICK=1).
	$(BUILD) -o bin/as-bench-quality ./bench/quality
	bin/as-bench-quality --traces "$(TRACES)" $(if $(QUICK),--quick)

.PHONY: bench-latency
bench-latency: build ## Run the latency rule on three nodes with gunicorn. Takes 25 minutes.
	BENCH_LATENCY_BIN=$(CURDIR)/bin $(GO) test -count=1 -timeout 30m -v -run TestLatencyRule ./bench

.PHONY: bench-surge
bench-surge: $(if $(BIN),,build) ## Overload gunicorn on three nodes, beside HAProxy. Takes 7 minutes (CASES; TIMELINE=1; SERIES: a CSV file to write; BIN: a directory with another asserver and asctl).
	tools/install.sh gunicorn haproxy
	BENCH_SURGE_BIN=$(abspath $(or $(BIN),bin)) BENCH_SURGE_CASES=$(CASES) BENCH_SURGE_TIMELINE=$(TIMELINE) \
		BENCH_SURGE_SERIES=$(abspath $(SERIES)) $(GO) test -count=1 -timeout 15m -v -run TestSurge ./bench

.PHONY: bench-console
bench-console: ## Measure the web console's size, speed and growth of memory. Takes over an hour (MINUTES; ONLY=speed or memory).
	$(BUILD) -o bin/ ./cmd/asserver ./cmd/asctl
	tools/console.sh run node bench/run.js $(if $(ONLY),--only $(ONLY)) $(if $(MINUTES),--minutes $(MINUTES))

SHAPES       := 1x1000,1x10000,1x100000,1000x1,1000x10,1000x100
WITH_MILLION := ,10000x100 --rest 1h

.PHONY: bench-scale
bench-scale: build ## Fill clusters of growing size and show how the costs grow. Takes a quarter of an hour (MILLION=1: 90 minutes and 12 GB).
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only SCALE --shapes $(SHAPES)$(if $(MILLION),$(WITH_MILLION))

.PHONY: console
console: ## Build the web console into internal/console/dist, which is committed (Node.js).
	tools/console.sh build

.PHONY: generate
generate: ## Generate the code and documents that are committed.
	tools/generate.sh

.PHONY: lint
lint: ## Check format, vet, golangci-lint on new files, the protos, that generated files are current, and the console (Node.js).
	$(FAST) tools/lint.sh

.PHONY: clean
clean: ## Remove what was built.
	rm -rf bin var
