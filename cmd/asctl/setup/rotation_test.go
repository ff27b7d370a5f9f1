package setup

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/contexts"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func TestARotationIsFinishedAfterAnInterruptionAtAnyStep(t *testing.T) {
	t.Parallel()
	after := 0
	for interrupted := true; interrupted && !t.Failed(); after++ {
		if testing.Short() {
			after += 8
		}
		plainRunFollows := after%2 == 1 // most states last for several lines, and so get both
		withTLS(t, func(w *tlsWorld) {
			old := w.savedBundle()
			for _, step := range []func() error{w.firstStep, w.secondStep} {
				w.left = after
				interrupted = step() != nil
				w.left = -1
				if plainRunFollows {
					w.must(w.plainRun())
				}
				if interrupted {
					w.must(step())
				}
			}
			w.checkRotated(old)
		})
	}
	if t.Failed() || after < 30 {
		t.Fatalf("the last interruption was after %d lines and effects", after-1)
	}
}

func TestAKeyWithoutItsCertificateStartsNoRotation(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		old := w.savedBundle()
		present, _ := pki.Open(string(w.dir()))
		unsaved, _ := pki.New("main", time.Now())
		keys, _ := pki.EncodeKeys(unsaved, present)
		w.write(authorityKeyFile, string(keys))
		w.wantRefusal(w.secondStep(), "--add-authority first")
		w.must(w.firstStep())
		w.must(w.secondStep())
		w.checkRotated(old)
	})
}

func TestBetweenTheStepsNoNodeRestartsAndOldClientsWork(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		old := w.savedBundle()
		for _, run := range []func() error{w.firstStep, w.firstStep, w.plainRun} {
			w.must(run())
			w.wantOutput("run this with --remove-old-authority")
			node := w.host(1).onDisk()
			if w.where("start") != nil || len(node.trusted) != 2 || !old.HasSigned(node.own) {
				t.Errorf("%d authorities after %q", len(node.trusted), w.effects)
			}
			time.Sleep(250 * 24 * time.Hour) // the next run renews the certificates
		}
	})
}

func TestADryRunOfEitherStepPrintsItAndChangesNothing(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		for _, step := range []func() error{w.firstStep, w.secondStep} {
			before := len(w.savedBundle())
			w.options.DryRun = true
			w.must(step())
			planned := strings.Join(w.output, "\n")
			if w.effects != nil || len(w.savedBundle()) != before {
				t.Errorf("the dry run did %q, or changed ca.pem", w.effects)
			}
			w.options.DryRun = false
			w.must(step())
			w.wantOutput(planned + "\n\nContext")
		}
	})
}

func TestTheSecondStepNeedsAllNodesToHaveTakenTheFirst(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		old := w.savedBundle()
		w.wantRefusal(w.secondStep(), "no old authority")
		w.line(2)
		w.must(w.firstStep())
		w.wantOutput("node h3 is not on the command line")
		w.wantRefusal(w.secondStep(), "add h3 to the command line")
		w.line(3)
		w.wantRefusal(w.secondStep(), "10.0.0.3: check the host: it does not trust the new authority")
		w.must(w.firstStep())
		w.host(2).process = nil
		w.wantRefusal(w.secondStep(), "10.0.0.2: check the host: --remove-old-authority needs it as a healthy node")
		w.must(w.plainRun())
		w.must(w.secondStep())
		w.checkRotated(old)
		w.wantRefusal(w.secondStep(), "no old authority")
	})
}

func TestAnOutdatedCopyOfTheDirectoryUndoesNoStep(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		useFirst := w.copyDirectory()
		w.must(w.firstStep())
		useSecond := w.copyDirectory()
		useFirst()
		w.wantRefusal(w.plainRun(), "it trusts an authority that")
		w.wantRefusal(w.firstStep(), "it trusts an authority that")
		useSecond()
		w.must(w.secondStep())
		useFirst()
		err := w.plainRun()
		w.wantRefusal(err, "the current copy of its directory")
		if strings.Contains(fmt.Sprint(err), "/var/lib/as") {
			t.Errorf("the advice costs the data: %v", err)
		}
		useSecond()
		for _, run := range []func() error{w.plainRun, w.firstStep, w.secondStep} {
			w.wantRefusal(run(), "it no longer trusts the old authority")
		}
	})
}

func TestTheAdviceForALostDirectoryWorksAfterEitherStep(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		old := w.savedBundle()
		useCopy := w.copyDirectory()
		w.must(w.firstStep())
		useCopy()
		w.write(retiredFile, w.host(1).files[authorityFile])
		w.must(w.firstStep())
		useCopy = w.copyDirectory()
		w.must(w.secondStep())
		useCopy()
		w.write(retiredFile, string(w.savedBundle().PEM()))
		w.write(authorityFile, w.host(1).files[authorityFile])
		w.wantRefusal(w.firstStep(), "--remove-old-authority first")
		w.must(w.secondStep())
		w.checkRotated(old)
	})
}

func TestANodeIsReplacedBetweenTheStepsAndCleanedAfterwards(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		old := w.savedBundle()
		w.cutPower(3)
		w.line(2)
		w.must(w.firstStep())
		successor := "root@" + w.host(5).address
		w.must(w.replace(ReplaceOptions{Old: "h3", New: successor}))
		w.options.Targets = append(w.options.Targets, successor)
		w.must(w.secondStep())
		w.checkRotated(old)
		w.off[w.host(3).address] = false
		w.host(3).engine = "running"
		w.must(w.down(Options{}, 3))
		if len(w.host(3).files) > 0 {
			t.Error("the old host keeps its files")
		}
	})
}

func TestRotationsKeepAnAuthorityOfTheUser(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		own, _ := pki.New("company", time.Now())
		w.write(authorityFile, string(append(w.savedBundle(), own.Certificate()).PEM()))
		for range 2 {
			old := w.savedBundle()[0]
			w.must(w.firstStep())
			w.must(w.secondStep())
			w.wantOutput(`go on trusting "CN=company`)
			if trusted := w.host(1).onDisk().trusted; trusted.Has(old) || !trusted.Has(own.Certificate()) {
				t.Error("the wrong authority was removed")
			}
		}
	})
}

func TestARunThatIssuesNothingNeedsNoKeyOfTheAuthority(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		w.must(w.dir().remove(authorityKeyFile))
		w.must(w.plainRun())
		w.wantRefusal(w.firstStep(), authorityKeyFile)
	})
}

func TestTheSecondStepNamesWhoLosesAccessBeforeItAsks(t *testing.T) {
	withTLS(t, func(w *tlsWorld) {
		addClients := func(name string) {
			time.Sleep(time.Minute)
			authority, _ := pki.Open(string(w.dir()))
			issued, err := w.dir().issueAdmin(authority)
			w.must(err)
			w.write(name+".pem", string(issued.certificate))
			w.write(name+"-ca.pem", string(w.savedBundle().PEM()))
			file := w.savedContexts()
			file.Contexts[name] = contexts.Context{"ca-cert": w.dir().path(name + "-ca.pem"), "client-cert": w.dir().path(name + ".pem")}
			w.must(file.Write())
			instance := &pb.Instance{Name: "namespaces/shop/groups/" + name + "/instances/i-1", CreateTime: timestamppb.Now()}
			w.instances = append(w.instances, instance)
		}
		addClients("early")
		w.must(w.firstStep())
		w.host(2).facts["trusts-since"] = fmt.Sprint(time.Now().Unix())
		addClients("late")
		w.declines = true
		w.wantRefusal(w.secondStep(), "cancelled")
		want := []string{
			"  each client with a ca.pem or AS_CACERT from before --add-authority, even with a token",
			"  the certificate early.pem",
			"  the context early, whose --ca-cert lacks the new authority",
			"  the context early, whose --client-cert is of the old authority",
			"  the older instances of group shop/early, if they call AS",
		}
		if !slices.Equal(w.output[len(w.output)-len(want):], want) {
			t.Errorf("%q", w.output)
		}
	})
}
