package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/command"
	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/note"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control/controltest"
	evidence "github.com/asctl/as/internal/core/judge"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/moves"
	"github.com/asctl/as/internal/core/outcome"
	"github.com/asctl/as/internal/core/ownership"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/core/reports"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/explain"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/rpc/rpctest"
	v1 "github.com/asctl/as/internal/rpc/v1"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// TestComposeScripts runs command lines against the real API and the real decisions, with machines that only exist in
// the state. Time passes, and machines move, whenever asctl reads its clock. The commands:
//
//	exits CODE asctl...     run it and check its exit code
//	twice CODE asctl...     run it two times concurrently
//	meanwhile TEXT CODE asctl...   run it when the next command first prints the text
//	as ROLE NAMESPACE       use a token with this grant from now on; at first it is that of an administrator
//	settle                  let five minutes pass
//	break|hold|mend GROUP   its machines fail, or wait for a volume, or work again
//	break|mend SOURCE       its polls fail, or work again
//	break|mend checks       all busy checks fail, or work again
//	reads QUEUE...          all workers name these queues
//	die GROUP               its machine, or its next one, ends, which no listing shows until the host is asked; then as break
//	linger GROUP            its jobs run until it is mended
//	busy GROUP              its instances that may finish do so only when it is mended
//	slow GROUP OTHER        for ten minutes, the machines of the first wait and those of the other fail
//	started [GROUP...]      check which machines have started since the last time; GROUP=VALUE has the secret KEY
//	frozen asctl...         run it, and check that it succeeds and changes nothing
//
// With the variable TERMINAL, asctl writes to a terminal, and stderr has what stays on its screen.
//
// The scripts backups_* have a repository, and a restored volume counts as started:
//
//	backup [NAMESPACE VOLUME GROUP METHOD]   add a backup, and list the repository; without arguments, fail to
//	backup ... by CLUSTER                    add it under that cluster's id
//	backup ... unlisted                      only add it, as another cluster does
func TestComposeScripts(t *testing.T) {
	fault := func(kind string) func(*testscript.TestScript, bool, []string) {
		return func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).faults[args[0]] = kind }
	}
	testscript.Run(t, testscript.Params{
		Dir: "testdata/compose_apply",
		Setup: func(env *testscript.Env) error {
			w := newComposeWorld(env.T().(testing.TB), strings.Contains(filepath.Base(env.WorkDir), "backups_"))
			env.Values["world"] = w
			return w.useToken(env.Setenv, "admin", "*")
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits":     func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).run(ts, 1, args) },
			"twice":     func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).run(ts, 2, args) },
			"meanwhile": func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).meanwhile = args },
			"as": func(ts *testscript.TestScript, _ bool, args []string) {
				ts.Check(worldOf(ts).useToken(ts.Setenv, args[0], args[1]))
			},
			"settle":  func(ts *testscript.TestScript, _ bool, _ []string) { worldOf(ts).pass(60) },
			"started": func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).wantStarted(ts, args) },
			"frozen":  func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).runFrozen(ts, args) },
			"slow":    func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).slow(args[0], args[1]) },
			"reads":   func(ts *testscript.TestScript, _ bool, args []string) { worldOf(ts).queues = args },
			"backup":  addBackup,
			"break":   fault("break"),
			"hold":    fault("hold"),
			"linger":  fault("linger"),
			"busy":    fault("busy"),
			"die":     fault("die"),
			"mend":    fault(""),
		},
	})
}

type composeWorld struct {
	*rpctest.Cluster
	keys   *secret.Keyring
	faults map[string]string // by the group's id
	// queues are those that each worker names in its answer.
	queues []string
	// mendTime is when all faults end, if it is not 0.
	mendTime int64
	frozen   bool
	// meanwhile has the arguments of that command, until it has run.
	meanwhile []string
	// started and restored are written by the cluster's writer.
	started, restored []string
	backups           *scriptBackups // nil without a repository
}

func worldOf(ts *testscript.TestScript) *composeWorld { return ts.Value("world").(*composeWorld) }

func newComposeWorld(t testing.TB, hasRepository bool) *composeWorld {
	return startComposeWorld(t, rpctest.Start, hasRepository)
}

type clusterStarter = func(testing.TB, int, ...func(*rpctest.Config)) *rpctest.Cluster

func startComposeWorld(t testing.TB, start clusterStarter, hasRepository bool) *composeWorld {
	w := &composeWorld{keys: &secret.Keyring{}, faults: map[string]string{}}
	if err := w.keys.Set(secret.NewKey()); err != nil {
		t.Fatal(err)
	}
	w.Cluster = start(t, 1, func(cfg *rpctest.Config) {
		cfg.V1.Keys = w.keys
		cfg.V1.InspectImage = factsByName
		cfg.V1.HasEnded = w.hasEnded
		cfg.V1.Recheck = w.recheck
		cfg.V1.PollSource = func(_ context.Context, _ fsm.Reader, s *autoscaling.MetricSource, _ string) (float64, []string, error) {
			if w.faults[s.ID] == "break" {
				return 0, nil, errors.New("nothing listens")
			}
			return 0, nil, nil
		}
		cfg.V1.Busy = w
		cfg.V1.ContainerProviders = []string{"sim"}
		cfg.V1.Operations.Ownership.Pools = map[ownership.Name][]string{{Provider: "edge", ID: "web"}: nil}
		if hasRepository {
			w.backups = &scriptBackups{world: w}
			cfg.V1.Repository = w.backups
			cfg.V1.Engines = w.backups
		}
		cfg.Auth = rpc.Auth{Enabled: true, Cluster: "main"}
	})
	w.Do(func(tx *fsm.Tx) error {
		tx.RaiseStateLevel(fsm.StateLevel, "test")
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Zone: autoscaling.DefaultZone, Store: "disk"})
		return nil
	})
	return w
}

func (*composeWorld) CheckBusy(context.Context, []*autoscaling.Instance) {}

func (*composeWorld) Progress(autoscaling.UID) autoscaling.Progress { return autoscaling.Progress{} }

func (*composeWorld) Failures(autoscaling.UID) outcome.Report { return outcome.Report{} }

func (*composeWorld) Signals(string) bool { return true }

func (w *composeWorld) BusyAnswer(i *autoscaling.Instance) autoscaling.BusyAnswer {
	if w.faults["checks"] == "break" {
		return autoscaling.BusyAnswer{State: autoscaling.BusyUnknown, Message: "no such process"}
	}
	now := autoscaling.Time(w.Now.Load())
	return autoscaling.BusyAnswer{State: autoscaling.Idle, AskTime: now, Time: now, Check: checkOf(w.Nodes[0].Server.LastKnownView().Reader, i)}
}

func checkOf(r fsm.Reader, i *autoscaling.Instance) autoscaling.CheckID {
	if g := r.Group(i.Group); g != nil {
		return g.CheckIDOf(r.ConfigurationVersion(i.Configuration, i.Version))
	}
	return ""
}

// factsByName knows that postgres exposes its port, that wordpress declares a volume, and nothing of unpushed.
func factsByName(_ context.Context, _ fsm.Reader, q v1.ImageQuery) *pb.ImageFacts {
	name, _, _ := strings.Cut(q.Template.Image, ":")
	return cmp.Or(map[string]*pb.ImageFacts{
		"postgres":  {Ports: []int32{5432}},
		"wordpress": {Volumes: []string{"/var/www/html"}},
		"unpushed":  {UnknownReason: "no host has it"},
	}[name], &pb.ImageFacts{})
}

func (w *composeWorld) useToken(setenv func(name, value string), role, namespace string) error {
	admin := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
	admin.URIs = []*url.URL{{Scheme: "as", Opaque: "grant:admin@*"}}
	admin.Subject.CommonName = "root"
	connection := &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{admin}}}
	ctx := rpc.WithConnection(context.Background(), "192.0.2.1:1", connection)
	wanted := &pb.Token{Description: role, Grants: []*pb.Grant{{Role: role, Namespace: namespace}}}
	token, err := rpctest.NewClients(w.Nodes[0].Server.Channel()).CreateToken(ctx, &pb.CreateTokenRequest{Token: wanted})
	setenv("AS_TOKEN", token.GetToken())
	return err
}

// hasEnded also lets the next listing show an end that it reports.
func (w *composeWorld) hasEnded(_ context.Context, i *autoscaling.Instance) (hasEnded bool, _ error) {
	w.Do(func(tx *fsm.Tx) error {
		group := tx.Group(i.Group).ID
		hasEnded = w.faults[group] == "die"
		if hasEnded {
			w.faults[group] = "break"
			lifecycle.EndMachine(tx, i.Group, i.ID, false, "it has crashed")
		}
		return nil
	})
	return hasEnded, nil
}

func (w *composeWorld) recheck(ctx context.Context, c *explain.Recheck) error {
	r := w.Nodes[0].Server.LastKnownView()
	c.Glances = map[string]autoscaling.Glance{}
	for i := range r.InstancesOnHost(c.Provider, c.Host) {
		if slices.Contains(c.Machines, i.MachineID) {
			hasEnded, _ := w.hasEnded(ctx, i)
			c.Glances[i.MachineID] = autoscaling.Glance{IsDown: hasEnded}
		}
	}
	return nil
}

func (w *composeWorld) slow(group, other string) {
	w.faults[group] = "hold"
	w.faults[other] = "break"
	w.mendTime = w.Now.Load() + (10 * time.Minute).Microseconds()
}

// pass lets the cluster work for a number of steps of 5 s.
func (w *composeWorld) pass(steps int) {
	for range steps {
		w.Now.Add(int64(5 * time.Second / time.Microsecond))
		for range 4 {
			w.Do(w.decide)
			w.Do(func(tx *fsm.Tx) error {
				for _, m := range moves.All(tx.Reader) {
					m.Advance(tx, w.advanceRestore)
				}
				for _, g := range slices.Collect(tx.Groups("")) {
					for _, portion := range upkeep.Portions(tx.Reader, w.Operations().Platform, g.UID, tx.Now(), w.BusyAnswer) {
						portion(tx)
					}
					for _, i := range slices.Collect(tx.LiveRecords(g.UID)) {
						w.move(tx, g, i)
					}
				}
				return nil
			})
		}
	}
}

// decide lets the server hear the same busy checks as asctl.
func (w *composeWorld) decide(tx *fsm.Tx) error {
	for _, g := range slices.Collect(tx.Groups("")) {
		seen := evidence.Observations{Answers: map[autoscaling.InstanceID]evidence.Answers{}}
		for i := range tx.Instances(g.UID) {
			answer := w.BusyAnswer(i)
			seen.Answers[i.ID] = evidence.Answers{Last: answer, Fresh: answer}
		}
		for _, d := range plan.Look(tx.Reader, g.UID, tx.Now(), plan.Outside{Answers: w.BusyAnswer, Seen: seen}).Decisions {
			if err := d.Apply(tx, w.Operations()); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *composeWorld) move(tx *fsm.Tx, g *autoscaling.Group, i *autoscaling.Instance) {
	if w.mendTime != 0 && w.Now.Load() > w.mendTime {
		clear(w.faults)
	}
	isBroken := w.faults[g.ID] == "break" || w.faults[tx.ConfigurationVersion(i.Configuration, i.Version).Template.Image] == "break"
	if i.State == autoscaling.InService && w.faults["checks"] != "break" && assess.WatchesWorkers(tx.Reader, g) {
		reports.ReportAnswer(tx, i, autoscaling.AnsweredCheck{ID: checkOf(tx.Reader, i), Queues: w.queues})
	}
	starts := i.Step == autoscaling.StepStart
	switch {
	case i.ID.IsJob() && i.State == autoscaling.Initial: // a decision places it
	case i.ID.IsJob() && i.Job.Hook != nil && (i.RunsInInstance() || i.State == autoscaling.InService):
		w.runHookJob(tx, g, i)
	case i.RunsInInstance(): // only those of hooks run
	case i.ID.IsJob() && i.State == autoscaling.InService && w.faults[g.ID] == "linger":
	case i.ID.IsJob() && i.State == autoscaling.InService && isBroken:
		lifecycle.ExitJob(tx, g.UID, i.ID, 3, "exit code 3")
	case i.ID.IsJob() && i.State == autoscaling.InService:
		lifecycle.ExitJob(tx, g.UID, i.ID, 0, "")
	case i.IsFinishing() && w.faults[g.ID] == "busy":
		lifecycle.RecordSignal(tx, g.UID, i.ID, true)
	case w.holdForBackup(tx, g, i):
	case starts && w.faults[g.ID] == "hold":
		held := *i
		held.StatusReason = note.LaunchWaits("container old-db writes the volume")
		lifecycle.PutInstance(tx, &held)
	case starts && isBroken && !i.ID.IsJob():
		reports.RecordLaunchFailed(tx, reports.LaunchFailure{Group: g.UID, Instance: i.ID, Message: "it has crashed"})
	default:
		if starts {
			w.started = append(w.started, w.describe(tx.Reader, g, i))
		}
		controltest.Answer(tx, w.Operations(), i)
		reports.RecordNameUse(tx, g.UID, i.ID, autoscaling.NameUseOf(&g.GroupSpec))
		reports.RecordNamesJoined(tx, g.UID, i.ID)
	}
}

// describe names a machine that starts. It adds the value of its variable KEY, and the name in PEER if no group has it.
func (w *composeWorld) describe(r fsm.Reader, g *autoscaling.Group, i *autoscaling.Instance) string {
	template := r.ConfigurationVersion(i.Configuration, i.Version).Template
	text := g.ID
	if s := r.Secret(g.Namespace, template.SecretEnv["KEY"]); s != nil {
		value, _ := w.keys.Open(autoscaling.SecretResource(s.Namespace, s.ID), s.KeyID, s.Sealed)
		text += "=" + value
	}
	hasPeer := func(other *autoscaling.Group) bool { return slices.Contains(other.ServiceNames, template.Env["PEER"]) }
	if template.Env["PEER"] != "" && !slices.ContainsFunc(slices.Collect(r.Groups(g.Namespace)), hasPeer) {
		text += "(cannot resolve " + template.Env["PEER"] + ")"
	}
	return text
}

func (w *composeWorld) wantStarted(ts *testscript.TestScript, want []string) {
	if !slices.Equal(w.started, want) {
		ts.Fatalf("started %v, want %v", w.started, want)
	}
	w.started = nil
}

func (w *composeWorld) runFrozen(ts *testscript.TestScript, args []string) {
	records := func() string {
		var text strings.Builder
		v := w.Nodes[0].View()
		for g := range v.Groups("") {
			fmt.Fprintf(&text, "%p ", g) // a change replaces the record
			for c := range v.Configurations(g.Namespace) {
				fmt.Fprintf(&text, "%s:%d ", c.ID, c.Revision)
			}
			for s := range v.Secrets(g.Namespace) {
				fmt.Fprintf(&text, "%s:%d ", s.ID, s.Version)
			}
		}
		return text.String()
	}
	w.frozen = true
	before := records()
	w.run(ts, 1, append([]string{"0"}, args...))
	w.frozen = false
	if after := records(); after != before {
		ts.Fatalf("the records have changed:\n%s\n%s", before, after)
	}
}

func (w *composeWorld) run(ts *testscript.TestScript, times int, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute) // only ends a command that hangs
	defer cancel()
	var variables []string
	for _, name := range []string{"TAG", "PASSWORD"} {
		if value := ts.Getenv(name); value != "" {
			variables = append(variables, name+"="+value)
		}
	}
	results := make([]ran, times)
	var commands sync.WaitGroup
	for n := range results {
		r := &results[n]
		a := &app.App{
			In: strings.NewReader(""), Out: &r.out, Err: &r.err, Env: ts.Getenv, Dir: ts.MkAbs("."), Now: w.readClock,
			Environ: func() []string { return variables },
			Dial:    func(ctx context.Context, _ string) (net.Conn, error) { return w.Nodes[0].Dial(ctx) },
		}
		if ts.Getenv("TERMINAL") != "" {
			a.OutTerminal = true
			a.ErrTerminal = true
			a.Width = func() int { return 80 }
		}
		if w.meanwhile != nil {
			defer w.interrupt(ctx, ts, a)()
		}
		commands.Go(func() { r.code = command.Run(ctx, a, args[2:]) })
	}
	commands.Wait()
	for _, r := range results {
		fmt.Fprint(ts.Stdout(), r.out.String())
		fmt.Fprint(ts.Stderr(), leftOnScreen(r.err.String()))
		if strings.Contains(r.out.String()+r.err.String(), "hunter") {
			ts.Fatalf("the output has the value of a secret")
		}
		if r.code != want {
			ts.Fatalf("exit code %d, want %d", r.code, want)
		}
	}
}

// leftOnScreen returns the output without the lines that a board has erased.
func leftOnScreen(output string) string {
	for {
		at := regexp.MustCompile(`\r\x1b\[(\d+)A\x1b\[J`).FindStringSubmatchIndex(output)
		if at == nil {
			return output
		}
		erased, _ := strconv.Atoi(output[at[2]:at[3]])
		lines := slices.Collect(strings.Lines(output[:at[0]]))
		output = strings.Join(lines[:len(lines)-erased], "") + output[at[1]:]
	}
}

// interrupt arranges for the command of meanwhile, and returns the check of its exit code.
func (w *composeWorld) interrupt(ctx context.Context, ts *testscript.TestScript, a *app.App) (check func()) {
	args := w.meanwhile
	w.meanwhile = nil
	var output strings.Builder
	other := &app.App{In: a.In, Out: &output, Err: &output, Env: a.Env, Dir: a.Dir, Now: a.Now, Environ: a.Environ, Dial: a.Dial}
	code := "none"
	run := sync.OnceFunc(func() {
		w.pass(1)
		code = strconv.Itoa(command.Run(ctx, other, args[3:]))
	})
	watcher := &watchedOutput{onLine: func(line string) {
		if strings.Contains(line, args[0]) {
			run()
		}
	}}
	a.Out = io.MultiWriter(a.Out, watcher)
	a.Err = io.MultiWriter(a.Err, watcher)
	return func() {
		ts.Logf("meanwhile:\n%s", &output)
		if code != args[1] {
			ts.Fatalf("meanwhile: exit code %s, want %s", code, args[1])
		}
	}
}

func (w *composeWorld) readClock() time.Time {
	if !w.frozen {
		w.pass(2)
	}
	return time.UnixMicro(w.Now.Load())
}
