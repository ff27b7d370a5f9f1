GO    := go
BUILD := $(GO) build

override export GOFLAGS := $(shell GOFLAGS="$(GOFLAGS)"; export GOFLAGS; . tools/go-env.sh 2>/dev/null; echo "$$GOFLAGS")
export CGO_ENABLED := 0

EVERYDAY := build install run demo test test-long test-real lint generate docs console soak

.PHONY: help
help: ## Show the targets.
	@awk -F':.*## ' -v everyday='$(EVERYDAY)' -f tools/help.awk $(MAKEFILE_LIST)

.PHONY: linux-only
linux-only:
	@test "$$($(GO) env GOOS)" = linux || { \
		echo "asserver runs only on Linux, so use a Linux machine for this target."; \
		echo "To manage Linux hosts from here, run: make release PLATFORMS=$$($(GO) env GOOS)/$$($(GO) env GOARCH)"; \
		exit 1; }

.PHONY: build
build: linux-only ## Build asserver, asctl and the examples into bin/.
	$(BUILD) -o bin/ ./cmd/asserver ./cmd/asctl
	$(BUILD) -o bin/as-webapp ./examples/webapp
	$(BUILD) -o bin/as-receiver ./examples/receiver
	$(BUILD) -o bin/as-provider-shell ./examples/provider-shell

.PHONY: install
install: linux-only ## Install asserver and asctl where "go install" puts programs. The other targets reuse its compilation.
	$(FAST) $(GO) install ./cmd/asserver ./cmd/asctl

# The version that released binaries tell.
RELEASE ?= $(shell sed -n 's/^const Number = "\(.*\)"/\1/p' internal/sys/version/version.go)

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
demo-elastic: build ## Rent hosts for containers as load rises, lose the leader, and give them back (root; installs Docker and LXD).
	tools/install.sh lxd guest-cloud-init busybox dnsmasq dockerd iptables sshd systemctl tini ip
	$(BUILD) -o bin/as-demo ./examples/demo
	@PATH="$(CURDIR)/bin:$$PATH" bin/as-demo --elastic

.PHONY: run
run: build ## Run three nodes on loopback and a group under a varying load, to watch in the console, until Ctrl-C.
	$(BUILD) -o bin/as-demo ./examples/demo
	@PATH="$(CURDIR)/bin:$$PATH" bin/as-demo --load

TEST := $(GO) test -vet=off -timeout 40m
# For a target that names its test with -run.
NAMED_TEST := tools/must-pass.sh $(TEST) -count=1 -v
# Fewer garbage collections make the compiler and the linker faster.
FAST := GOGC=400
# The programs of test/rig.
RIG  := busybox curl dnsmasq docker-registry dockerd haproxy ip iptables nft pebble ssh sshd sudo systemctl
# It selects tests by their tier. ONLY narrows them, as -run of go test does.
SUITE = tools/suite.sh -only '$(subst ','\'',$(value ONLY))'

.PHONY: test
test: linux-only ## Run unit tests, and a few on real processes. Needs only Go, git and make.
	@$(SUITE) run test

.PHONY: test-long
test-long: linux-only ## Run the simulations, and the other tests that take long. Needs only Go, git and make.
	@$(SUITE) run test-long

.PHONY: test-race
test-race: linux-only ## Run the tests of packages with goroutines or unsafe code under the race detector (gcc).
	@$(SUITE) run race

.PHONY: test-real
test-real: linux-only ## Test with real clusters, providers, a browser and faults (root; installs what is missing).
	@$(SUITE) run test-real

.PHONY: soak
soak: linux-only ## Run the parts of soak that have not passed since the last release (root; MINUTES: the most urgent ones that fit; PART runs one).
	@$(SUITE) $(if $(MINUTES),-minutes '$(MINUTES)') soak $(PART)

.PHONY: soak-parts
soak-parts: ## Print the names of the parts of soak.
	@$(SUITE) list soak

.PHONY: test-console
test-console: ## Test the web console in a browser, against three nodes; a part of test-real (Node.js, Chromium).
	$(BUILD) -o bin/ ./cmd/asserver ./cmd/asctl
	tools/console.sh run vitest run

.PHONY: test-dialects
test-dialects: ## Test the APIs of AWS, Alibaba and Huawei with their own clients; a part of soak (root; installs the clients).
	@$(SUITE) run dialects

.PHONY: test-programs
test-programs: ## Take real servers through overload, deploys and mistakes, and print what visitors got; parts of soak (root; installs the servers; ONLY).
	@$(SUITE) run programs mistakes browsers habits growth

.PHONY: check-compose
check-compose: linux-only ## Compare the containers of AS with those of Docker Compose, for the files of a directory; a part of soak (root; FILES, AT_LEAST).
	@COMPOSE_FILES=$(abspath $(FILES)) COMPOSE_AT_LEAST=$(AT_LEAST) $(SUITE) run compose-files

.PHONY: month
month: linux-only ## Take a Compose project through random commands, slips and accidents; one seed of a part of soak (root; SEED, STEPS).
	@test "$$(id -u)" = 0 || { echo "This target needs root, since it starts Docker engines."; exit 1; }
	tools/install.sh dockerd docker-compose iptables ip tini busybox haproxy restic rclone celery python3-rq redis-server sidekiq
	$(NAMED_TEST) -run TestMonths ./test/month -month.seed=$(or $(SEED),0) -month.steps=$(or $(STEPS),30)

.PHONY: days
days: ## Simulate three days of a queue, four hours of full hosts and the deploys of a quiet site, and check the promises of scaling; one seed of a part of soak (SEED).
	$(NAMED_TEST) -run TestNewSeeds ./test/days -days.seed=$(or $(SEED),0)

.PHONY: test-openstack
test-openstack: ## Test the provider against real OpenStack services; a part of soak (root, Debian 12; downloads them to ~/.cache/as-openstack).
	@$(SUITE) run openstack

.PHONY: explore
explore: ## Look for new failures: property tests and simulations from seeds of their own, until one fails.
	@while seed=$$(od -An -N3 -tu4 /dev/urandom | tr -d ' '); do echo "seed $$seed"; export RAPID_SEED=$$seed RAPID_CHECKS=100; \
		$(TEST) -count=1 ./internal/autoscaling ./internal/cluster/journal ./internal/core/control ./internal/fsm ./internal/core/upkeep || exit 1; \
		$(TEST) -count=1 ./internal/core/plan -sim.seed=$$seed || exit 1; \
	done

.PHONY: fuzz
fuzz: ## Look for bytes that break what reads them, 30 s for each target (FUZZ_TIME).
	@tools/fuzz.sh $(or $(FUZZ_TIME),30s)

.PHONY: bench
bench: build ## Measure three nodes, and report what is worse by a quarter than in bench/results.
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench

# In soak, two commands that begin with this, one with 0 and one with 1, take turns.
IN_TURN = $(if $(SOAK_TURN),[ $$(($(SOAK_TURN) % 2)) -ne $(1) ] ||)

.PHONY: bench-short
bench-short: build ## Check in a few minutes that every measurement works; a part of soak (root; installs what is missing).
	tools/install.sh caddy docker-compose postgres rclone redis-server restic $(RIG)
	$(BUILD) -o bin/as-bench ./bench
	$(call IN_TURN,0) bin/as-bench --short --before bin/asserver
	$(call IN_TURN,1) bin/as-bench --short --before bin/asserver --only POOL,POOL-TARGETS,POOL-DEPLOY,WAKE-CONTAINER,CLUSTER-UP,LAUNCH-SSH,JOB,SERVICE-NAMES,PRIVATE-PORTS,VOLUME-MOVE,BACKUP,IMAGES,COMPOSE-PLAN,COMMANDS,BESIDE-COMPOSE,WORK-SCALE-IN,WORK-WAITING

.PHONY: bench-peers
bench-peers: build ## The same with etcd beside it, in the same run (BEFORE: an earlier asserver, too).
	cd bench/peers && $(GO) build -o ../../bin/as-bench-etcd .
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --peers bin/as-bench-etcd $(if $(BEFORE),--before $(BEFORE))

RELEASED        := $(shell sed -n 's/^released=//p' tools/lint.sh)
RELEASED_SERVER := bin/$(RELEASED)/asserver

$(RELEASED_SERVER):
	source=$$(mktemp -d) && trap 'rm -rf "$$source"' EXIT && git archive $(RELEASED) | tar -x -C "$$source" && \
		cd "$$source" && $(BUILD) -o $(CURDIR)/$(@D)/ ./cmd/asserver ./cmd/asctl

.PHONY: released
released: $(RELEASED_SERVER)

.PHONY: bench-pool
bench-pool: build $(if $(BEFORE),,$(RELEASED_SERVER)) ## Measure the built-in balancer's CPU time for a request, beside caddy, haproxy and the previous release (BEFORE: another asserver).
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only POOL,POOL-TARGETS,POOL-DEPLOY --repeat 31 --duration 500ms --before $(or $(BEFORE),$(RELEASED_SERVER))

.PHONY: bench-deploys
bench-deploys: build ## Measure the first response of a sleeping group, warm pools and a refresh. The container needs root and dockerd.
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only WAKE,WAKE-CONTAINER,WARM,REFRESH

.PHONY: bench-work
bench-work: build $(if $(BEFORE),,$(RELEASED_SERVER)) ## Measure busy checks beside a long stopTimeout and a model of KEDA, and a launch beside the previous release. Takes a quarter of an hour (BEFORE: another asserver).
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only WORK-SCALE-IN,WORK-DAY,WORK-WAITING,LARGE-SOURCES,FORMULAS,LAUNCH --launch 100000 --before $(or $(BEFORE),$(RELEASED_SERVER))

KUBERNETES ?= $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/as-kubernetes-1.34

$(KUBERNETES)/bin/kube-apiserver:
	@command -v micromamba >/dev/null || { echo "bench-hpa installs Kubernetes and etcd with micromamba, which is not on PATH: install it first" >&2; exit 1; }
	micromamba create -y -q -p $(KUBERNETES) --override-channels -c conda-forge kubernetes-server=1.34 etcd

.PHONY: bench-hpa
bench-hpa: $(KUBERNETES)/bin/kube-apiserver build ## Measure scaling beside the real autoscaler of Kubernetes. Takes 25 minutes (needs micromamba; SEEDS=1,2,3; SHORT=1: 3 minutes, no results).
	$(BUILD) -o bin/as-bench ./bench
	exec bin/as-bench --only HPA --kubernetes $(KUBERNETES)/bin $(if $(SEEDS),--seeds $(SEEDS)) $(if $(SHORT),--short)

.PHONY: bench-setup
bench-setup: build ## Measure "asctl cluster up" on three hosts, beside one; a launch over SSH, beside TLS; a job, beside "docker run"; a volume's move, beside tar (root; installs what is missing).
	tools/install.sh $(RIG)
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only CLUSTER-UP,LAUNCH-SSH,JOB,VOLUME-MOVE

.PHONY: bench-backups
bench-backups: build ## Measure backups of 2 GB, beside plain restic. Takes 6 GB of memory and 20 GB of disk (root; installs what is missing).
	tools/install.sh postgres rclone restic $(RIG)
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only BACKUP --repeat 3

.PHONY: bench-images
bench-images: build ## Measure the push and load of an image of 300 MB, beside "docker save | gzip | ssh docker load". Takes 6 GB of memory (root; installs what is missing).
	tools/install.sh $(RIG)
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only IMAGES --repeat 3 --duration 15s

.PHONY: bench-names
bench-names: build ## Measure queries to Redis through a service name, a relay's memory, and the cost of private ports (root; installs what is missing).
	tools/install.sh dockerd iptables ip nft haproxy busybox redis-server
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only SERVICE-NAMES,PRIVATE-PORTS --repeat 15

.PHONY: bench-commands
bench-commands: build ## Measure each interface at ten times the usual size, and a project beside Docker Compose (root; installs what is missing; SEED).
	tools/install.sh dockerd docker-compose iptables ip nft haproxy busybox rclone restic
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only COMMANDS,BESIDE-COMPOSE $(if $(SEED),--seed $(SEED))

.PHONY: bench-quality
bench-quality: ## Compare the predictive rule with models of other autoscalers on the *.csv of a directory (TRACES; QUICK=1).
	$(BUILD) -o bin/as-bench-quality ./bench/quality
	bin/as-bench-quality --traces "$(TRACES)" $(if $(QUICK),--quick)

.PHONY: bench-latency
bench-latency: build ## Run the latency rule on three nodes with gunicorn. Takes 25 minutes.
	BENCH_LATENCY_BIN=$(CURDIR)/bin $(NAMED_TEST) -timeout 30m -run TestLatencyRule ./bench

.PHONY: bench-surge
bench-surge: $(if $(BIN),,build) ## Overload gunicorn on three nodes, beside HAProxy. Takes 10 minutes (CASES; TIMELINE=1; SERIES: a CSV file to write; BIN: a directory with another asserver and asctl).
	tools/install.sh gunicorn haproxy postgres python3-psycopg2
	BENCH_SURGE_BIN=$(abspath $(or $(BIN),bin)) BENCH_SURGE_CASES=$(CASES) BENCH_SURGE_TIMELINE=$(TIMELINE) \
		BENCH_SURGE_SERIES=$(abspath $(SERIES)) $(NAMED_TEST) -timeout 15m -run TestSurge ./bench

.PHONY: bench-console
bench-console: ## Measure the web console's size, speed and growth of memory. Takes over an hour (MINUTES; ONLY=speed, search or memory).
	$(BUILD) -o bin/ ./cmd/asserver ./cmd/asctl
	tools/console.sh run node bench/main.ts $(if $(ONLY),--only $(ONLY)) $(if $(MINUTES),--minutes $(MINUTES))

SHAPES       := 1x1000,1x10000,1x100000,1000x1,1000x10,1000x100
WITH_MILLION := ,10000x100 --rest 1h

.PHONY: bench-scale
bench-scale: build ## Fill clusters of growing size and show how the costs grow. Takes a quarter of an hour (MILLION=1: 90 minutes and 12 GB).
	$(BUILD) -o bin/as-bench ./bench
	bin/as-bench --only SCALE --shapes $(SHAPES)$(if $(MILLION),$(WITH_MILLION))

.PHONY: console
console: ## Build the web console into internal/rpc/console/dist, which is committed (Node.js).
	tools/console.sh build

.PHONY: docs
docs: ## Build the manual as a site with search into bin/site (installs Debian's MkDocs if it is missing).
	tools/install.sh mkdocs-material
	$(GO) run ./tools/site bin/site
	@echo "To read it, run: python3 -m http.server --bind 127.0.0.1 --directory bin/site"

.PHONY: generate
generate: ## Generate the code and documents that are committed.
	tools/generate.sh

.PHONY: lint
lint: ## Check format, vet, golangci-lint on new files, the protos, that generated files are current, and the console (Node.js).
	$(FAST) tools/lint.sh

.PHONY: clean
clean: ## Remove what was built.
	rm -rf bin var
