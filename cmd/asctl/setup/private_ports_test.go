package setup

import (
	"fmt"
	"os"
	"slices"
	"testing"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func privatePorts(on bool, allowFrom ...string) Ports {
	return Ports{Private: &on, AllowFrom: allowFrom}
}

// tryPorts runs the command with flags that the next run lacks.
func (w *world) tryPorts(flags Ports) error {
	w.options.Ports = flags
	defer func() { w.options.Ports = Ports{} }()
	return w.up()
}

func (w *world) upWithPorts(flags Ports) {
	w.t.Helper()
	if err := w.tryPorts(flags); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) wantPortsRefused(flags Ports, text string) {
	w.t.Helper()
	saved, _ := w.dir().read(portsFile)
	w.want(fmt.Sprint(w.tryPorts(flags)), []string{text})
	if now, _ := w.dir().read(portsFile); w.where("install") != nil || !slices.Equal(now, saved) {
		w.t.Errorf("the refused run has taken the steps %q, and left %q", w.effects, now)
	}
}

// startOlderCluster leaves a cluster and a directory as version 0.7.0 does.
func (w *world) startOlderCluster() {
	w.upWithPorts(privatePorts(false))
	w.runOlderRelease()
	os.Remove(w.dir().path(portsFile))
}

func TestANewClusterHasPrivatePortsAndRemembersWhomTheyAdmit(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.write(settingsFile, "nonsense: 1") // the first run fails after it has created the directory
		w.want(fmt.Sprint(w.up()), []string{"nonsense"})
		w.write(settingsFile, "")
		w.mustUp()
		w.wantSettings("private-ports: {}")
		w.wantOutput("Ports    of instances are private;", "!warning")
		w.want(fmt.Sprint(w.questions), []string{"!Close"})

		w.upWithPorts(Ports{AllowFrom: []string{"10.0.0.50", "fd00::/64"}})
		w.checkComplete()
		w.wantSettings("private-ports: allow: - 10.0.0.50/32 - fd00::/64")

		w.upWithPorts(privatePorts(false))
		w.checkComplete()
		w.wantSettings("!private-ports")

		w.upWithPorts(privatePorts(true))
		w.wantOutput("stay open to 10.0.0.50/32, fd00::/64")
		w.upWithPorts(Ports{AllowFrom: []string{None}})
		w.checkComplete()
		w.wantSettings("private-ports: {}")
	})
}

func TestAnOlderClusterKeepsItsOpenPortsUntilItIsToldWhatCloses(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startOlderCluster()
		w.host(2).facts["nftables"] = "missing"
		w.host(2).facts["listeners"] = `0.0.0.0:40000 users:(("minio",pid=7,fd=6))
			127.0.0.1:40001 users:(("containerd",pid=8,fd=6))
			10.0.0.2:32768 users:(("docker-proxy",pid=9,fd=6))
			*:9100 users:(("node_exporter",pid=10,fd=6))`
		w.host(2).facts["published"] = `i-1|as-i-1|10.0.0.2:32768->6379/tcp
|gitea|0.0.0.0:42222->22/tcp, [::]:42222->22/tcp, 0.0.0.0:3000->3000/tcp
|ftp|:::32760-32770->32760-32770/tcp
|local|127.0.0.1:43000->80/tcp, 0.0.0.0:51820->51820/udp, 45000/tcp`
		w.listedInstances = []*pb.Instance{
			{Name: "namespaces/shop/groups/redis/instances/i-1", Provider: "containers", Endpoints: []*pb.Instance_Endpoint{{Address: "10.0.0.2:32768"}}},
			{Name: "namespaces/shop/groups/vm/instances/i-2", Provider: "cloud", Endpoints: []*pb.Instance_Endpoint{{Address: "10.0.1.2:80"}}},
		}
		w.mustUp()
		w.wantOutput("!nftables", "run this again with --private-ports")
		w.checkComplete()
		w.wantSettings("!private-ports")
		w.wantPortsRefused(Ports{AllowFrom: []string{"10.0.0.50"}}, "needs --private-ports")

		w.upWithPorts(privatePorts(true))
		w.wantOutput("group shop/redis: 10.0.0.2:32768", "!shop/vm", "10.0.0.2: install nftables", "!10.0.0.1: install nftables")
		w.wantOutput("port 40000 of minio", "!containerd", "!docker-proxy", "!node_exporter")
		w.wantOutput("port 42222 of container gitea", "port 32760-32770 of container ftp", "!as-i-1", "!3000", "!container local")
		w.want(fmt.Sprint(w.questions), []string{"Close these ports?"})
		w.checkComplete()
		w.wantSettings("private-ports: {}")
	})
}

func TestATerminalIsOfferedToCloseThePortsOfAnOlderClusterOnce(t *testing.T) {
	for declines, want := range map[bool]string{false: "private-ports: {}", true: "!private-ports"} {
		inWorld(t, 3, func(w *world) {
			w.startOlderCluster()
			w.host(2).facts["nftables"] = "missing"
			w.options.WillAsk = true
			w.declines = declines
			w.mustUp()
			if !slices.Equal(w.questions, []string{"Close these ports?"}) || len(w.where("start")) != 3 {
				t.Errorf("%q after %q", w.effects, w.questions)
			}
			w.checkComplete()
			w.wantSettings(want)
			w.mustUp()
			w.want(fmt.Sprint(w.questions, w.output), []string{"!Close these", "!warning"})
		})
	}
}

func TestWithoutATerminalOpenPortsGetAWarningUntilAFlagDecides(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startOlderCluster()
		for range 2 {
			w.mustUp()
			w.want(fmt.Sprint(w.questions, w.output), []string{"!Close these", "warning: the ports of instances are open"})
			w.wantSettings("!private-ports")
		}
		w.upWithPorts(privatePorts(false))
		w.options.WillAsk = true
		w.mustUp()
		w.want(fmt.Sprint(w.questions, w.output), []string{"!Close these", "!warning"})
	})
}

func TestHostAddNamesTheOwnersPortsThatClose(t *testing.T) {
	for isPrivate, want := range map[bool]string{true: "port 42222 of container gitea", false: "!gitea"} {
		inWorld(t, 2, func(w *world) {
			w.options.Targets = w.options.Targets[:1]
			w.mustUp()
			for _, record := range w.records {
				record.PrivatePorts = isPrivate
			}
			w.host(2).facts["published"] = "|gitea|0.0.0.0:42222->22/tcp"
			m := &machine{label: "10.0.0.2", shell: w.host(2), facts: facts{}}
			var output string
			dryRun := Terminal{DryRun: true, Print: func(format string, args ...any) { output += fmt.Sprintf(format, args...) }}
			_, err := m.add(t.Context(), dryRun, w, &pb.CreateHostRequest{Host: &pb.Host{Address: "10.0.0.2"}})
			w.want(fmt.Sprint(output, err), []string{want, "<nil>"})
		})
	}
}

func TestOneRunUpgradesAndClosesThePorts(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startOlderCluster()
		w.upWithPorts(privatePorts(true))
		w.want(fmt.Sprint(w.questions), []string{"Close these ports?"})
		w.checkComplete()
		w.wantSettings("private-ports: {}")
	})
}

func TestAnOutdatedCopyOfTheDirectoryChangesNoPrivatePorts(t *testing.T) {
	for _, outdated := range []string{"private: false", "private: true", "{private: true, allow: [10.0.0.51/32]}"} {
		inWorld(t, 1, func(w *world) {
			w.upWithPorts(Ports{AllowFrom: []string{"10.0.0.50"}})
			w.write(portsFile, outdated)
			w.wantPortsRefused(Ports{}, "it has --private-ports --allow-from 10.0.0.50/32, unlike")
			w.upWithPorts(privatePorts(true, "10.0.0.50"))
			w.checkComplete()
		})
	}
}

func TestOwnSettingsWinOverTheFlagsOfPrivatePorts(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.mustUp()
		w.write(settingsFile, "providers: {compute: {containers: {private-ports: {allow: [10.0.2.0/24]}}}}")
		w.mustUp()
		w.wantOutput("open to 10.0.2.0/24", "!warning")
		w.upWithPorts(privatePorts(false))
		w.wantSettings("private-ports: allow: - 10.0.2.0/24")
		w.wantOutput("wins over the flags")
	})
}

func TestAMalformedNetworkIsRefusedBeforeAnyLogin(t *testing.T) {
	for want, networks := range map[string][]string{
		`not "prometheus.example.com"`: {"prometheus.example.com"},
		`not "10.0.0.0/33"`:            {"10.0.0.1", "10.0.0.0/33"},
		`not "none"`:                   {None, "10.0.0.1"},
		`not ""`:                       {"10.0.0.1", ""},
		"write 10.0.0.50 for that machine, or 10.0.0.0/24": {"10.0.0.50/24"},
	} {
		inWorld(t, 1, func(w *world) {
			w.wantPortsRefused(Ports{AllowFrom: networks}, want)
			if w.output != nil {
				t.Errorf("%q has led to %q", networks, w.output)
			}
		})
	}
}

func TestAHostWithoutNftablesJoinsWithAWarning(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.host(1).facts["nftables"] = "missing"
		w.host(1).facts["no-mirror"] = ""
		w.mustUp()
		w.wantOutput("warning: 10.0.0.1: without nftables")
		delete(w.host(1).facts, "no-mirror")
		w.mustUp()
		w.wantOutput("install nftables", "!warning")
		w.checkComplete()
	})
}

func TestOnlyTheClustersOwnLoaderIsRemoved(t *testing.T) {
	for owner, want := range map[string]string{"ours": "[as-private-ports] []", "theirs": "[] [as-private-ports]", "": "[] []"} {
		got := divideEngine(facts{"containers": portsLoader + "|running||" + owner}, func(cluster string) bool { return cluster == "ours" })
		if text := fmt.Sprint(got.containers, got.foreign); text != want {
			t.Errorf("with the owner %q, these are removed and foreign: %s; want %s", owner, text, want)
		}
	}
}
