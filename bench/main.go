// Command bench measures AS: three real processes on this
// machine, and, with --peers, etcd beside them in the same run with the same
// client. It prints a table with medians, ratios and floors, and writes the same
// as JSON. Compare the ratios of one run: absolute figures drift with the machine.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

type options struct {
	asserver string
	webapp   string // path of examples/webapp, linked statically
	before   string // path of an earlier asserver to compare with; empty: none
	etcd     string // path of the etcd server, empty: without peers
	kube     string // directory with the programs of Kubernetes and etcd
	seeds    string // of the loads beside the HPA
	seed     uint64 // of the inputs of commands
	axes     string // of COMMANDS; empty: all
	repeat   int
	duration time.Duration
	kills    int
	launch   int // instances of LAUNCH
	backupMB int
	short    bool
	only     map[string]bool
	shapes   []shape
	rest     time.Duration // of the cluster with a million instances, before its memory is read
	out      string
	last     string // directory with the committed results

	certificates bool   // nodes and clients have certificates
	providers    string // of the nodes; empty: nodes.DefaultProviders
}

func (o options) wants(goal string) bool { return len(o.only) == 0 || o.only[goal] }

func main() {
	if len(os.Args) == 2 {
		switch os.Args[1] { // helpers of a measurement
		case emptyServerMode:
			serveEmpty()
			return
		case targetMode:
			serveTarget()
			return
		case workerMode:
			workOnQueue()
			return
		case burnMode:
			burnUntilEOF()
			return
		}
	}
	var o options
	var only, shapes string
	flag.StringVar(&o.asserver, "asserver", "bin/asserver", "the server to measure")
	flag.StringVar(&o.webapp, "webapp", "bin/as-webapp", "the program of instances that serve requests")
	flag.StringVar(&o.before, "before", "", "an earlier asserver to measure beside it")
	flag.StringVar(&o.etcd, "peers", "", "the etcd server to measure beside it")
	flag.StringVar(&o.kube, "kubernetes", "", "the directory with etcd, kube-apiserver and kube-controller-manager, for HPA")
	flag.StringVar(&o.seeds, "seeds", "1001,1002,1003,1004,1005,1006", "the seeds of the loads for HPA, which run side by side")
	flag.Uint64Var(&o.seed, "seed", 1, "the seed of the inputs for COMMANDS")
	flag.StringVar(&o.axes, "axes", "", "the axes for COMMANDS, e.g. groups,rules; empty: all")
	flag.IntVar(&o.repeat, "repeat", 5, "interleaved repetitions; medians are quoted")
	flag.DurationVar(&o.duration, "duration", 4*time.Second, "length of one measurement")
	flag.IntVar(&o.kills, "kills", 20, "leader kills for the failover measurement")
	flag.IntVar(&o.launch, "launch", fleet, "instances for the launch measurement")
	flag.IntVar(&o.backupMB, "backup-mb", 2000, "megabytes of the volume and of the dump for the backup measurement")
	flag.BoolVar(&o.short, "short", false, "only check that the measurements work: one small round, no comparison or JSON")
	flag.StringVar(&only, "only", "", "names of the measurements to run, e.g. WRITES,FAILOVER; empty: all")
	flag.StringVar(&shapes, "shapes", "1x1000,1x100000", "clusters to fill with GROUPSxINSTANCES each")
	flag.DurationVar(&o.rest, "rest", 0, "how long a million instances rest before memory is read, e.g. 1h")
	flag.StringVar(&o.out, "out", "var/bench", "directory for the JSON")
	flag.StringVar(&o.last, "last", "bench/results", "directory with earlier results to compare with")
	flag.Parse()
	o.only = map[string]bool{}
	for goal := range strings.SplitSeq(only, ",") {
		if goal != "" {
			o.only[nameOf(goal)] = true
		}
	}
	var err error
	if o.shapes, err = parseShapes(shapes); err != nil {
		fmt.Fprintln(os.Stderr, "bench: --shapes:", err)
		os.Exit(2)
	}
	if o.short {
		o.shorten()
	}
	withEngines := []string{wakeContainerGoal, launchSSHGoal, serviceNamesGoal, privatePortsGoal, commandsGoal, besideComposeGoal}
	if slices.ContainsFunc(withEngines, func(goal string) bool { return o.only[goal] }) {
		if err := enterOwnNetwork(); err != nil {
			fmt.Fprintln(os.Stderr, "bench:", err)
			os.Exit(1)
		}
	}
	// However the run ends, the servers are stopped, also that of `bench | head`.
	signal.Ignore(syscall.SIGPIPE)
	ends := []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
	ctx, stop := signal.NotifyContext(context.Background(), ends...)
	defer stop()
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// measuringStep takes the measurements of some goals.
type measuringStep struct {
	goals []string
	run   func(context.Context, options, string, *report) error
}

func measuringSteps() []measuringStep {
	return []measuringStep{
		{[]string{"FSYNC"}, measureFsync},
		{[]string{"APPLY"}, measureApply},
		{[]string{"WRITES", "WRITES-FEW-CLIENTS", "WRITE-LATENCY", "BATCHES", "CPU", "REST", "WATCH", "READS"}, measureThroughput},
		{[]string{"BEFORE"}, measureEarlier},
		{[]string{"FAILOVER"}, measureFailOver},
		{[]string{"TLS"}, measureCertificates},
		{[]string{"FROZEN-LEADER"}, measureFrozen},
		{[]string{"ROLLING-RESTART"}, measureTransfer},
		{[]string{"LAUNCH"}, measureLaunch},
		{[]string{"TRUNCATION"}, measureTruncation},
		{[]string{"REACTION"}, measureBreach},
		{[]string{"SAMPLES"}, measureSamples},
		{[]string{"HOOKS"}, measureHooks},
		{[]string{"IDLE-ALARMS", "IDLE-CPU", "PAGES"}, measureIdle},
		{[]string{"SCALE", "LARGE-LAUNCH", "MEMORY", "SNAPSHOT", "FOLLOWER-RESTART", "IDLE-CPU", "PAGES", "LONGEST-CHANGE"}, measureScale},
		{[]string{poolGoal}, measurePool},
		{[]string{poolTargetsGoal}, measurePoolTargets},
		{[]string{poolDeployGoal}, measurePoolDeploy},
		{[]string{wakeGoal}, measureWake},
		{[]string{wakeContainerGoal}, measureWakeContainer},
		{[]string{launchSSHGoal}, measureLaunchSSH},
		{[]string{serviceNamesGoal}, measureServiceNames},
		{[]string{privatePortsGoal}, measurePrivatePorts},
		{[]string{jobGoal}, measureJob},
		{[]string{warmGoal}, measureWarm},
		{[]string{refreshGoal}, measureRefresh},
		{[]string{dialectGoal}, measureDialect},
		{[]string{clusterUpGoal}, measureClusterUp},
		{[]string{volumeMoveGoal}, measureVolumeMove},
		{[]string{backupGoal, backupRequestsGoal}, measureBackups},
		{[]string{imagesGoal}, measureImages},
		{[]string{composePlanGoal}, measureComposePlan},
		{[]string{commandsGoal}, measureCommands},
		{[]string{besideComposeGoal}, measureBesideCompose},
		{[]string{workScaleInGoal}, measureWorkScaleIn},
		{[]string{workDayGoal}, measureWorkDay},
		{[]string{hpaGoal}, measureHPA},
		{[]string{workWaitingGoal}, measureWorkWaiting},
		{[]string{largeSourcesGoal}, measureLargeSources},
		{[]string{formulasGoal}, measureFormulas},
		{[]string{costGoal}, measureCost},
	}
}

func run(ctx context.Context, o options) error {
	var known []string
	for _, step := range measuringSteps() {
		known = append(known, step.goals...)
	}
	if err := checkOnly(o.only, known); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "as-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	r := &report{Start: time.Now()}
	var failed []error // the other measurements run all the same
	for _, step := range measuringSteps() {
		wanted := false
		for _, goal := range step.goals {
			wanted = wanted || o.wants(goal)
		}
		if !wanted {
			continue
		}
		fmt.Fprintf(os.Stderr, "measuring %s …\n", strings.Join(step.goals, ", "))
		below := filepath.Join(dir, step.goals[0])
		if err := os.MkdirAll(below, 0o700); err != nil {
			return err
		}
		if err := step.run(ctx, o, below, r); err != nil {
			failed = append(failed, fmt.Errorf("%s: %w", strings.Join(step.goals, ", "), err))
		}
		if ctx.Err() != nil {
			break
		}
	}
	last, err := readEarlier(o.last)
	if err != nil {
		return fmt.Errorf("read the last results: %w", err)
	}
	r.print(os.Stdout)
	r.printGrowth(os.Stdout)
	r.printCommands(os.Stdout)
	if o.short {
		return errors.Join(failed...)
	}
	r.compare(os.Stdout, last)
	return errors.Join(append(failed, r.save(o.out))...)
}
