package setup

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// wantSettings checks the file of the first node. It must lack a text that begins with "!".
func (w *world) wantSettings(texts ...string) {
	w.t.Helper()
	w.want(strings.Join(strings.Fields(w.host(1).files[settingsFile]), " "), texts)
}

func (w *world) wantOutput(texts ...string) {
	w.t.Helper()
	w.want(strings.Join(w.output, "\n"), texts)
}

func (w *world) want(got string, texts []string) {
	w.t.Helper()
	for _, text := range texts {
		if part, unwanted := strings.CutPrefix(text, "!"); strings.Contains(got, part) == unwanted {
			w.t.Errorf("want %q in:\n%s", text, got)
		}
	}
}

// upWith runs the command with flags that the next run lacks.
func (w *world) upWith(door FrontDoor) {
	w.t.Helper()
	w.options.Door = door
	w.mustUp()
	w.options.Door = FrontDoor{}
}

func behind(proxyProtocol bool, networks ...string) FrontDoor {
	return FrontDoor{Behind: networks, ProxyProtocol: &proxyProtocol}
}

func TestANewClusterTrustsNoProxyAndGivesUpOnAHostAfterAMinute(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.write(settingsFile, "nonsense: 1") // the first run fails after it has created the directory
		if w.up() == nil {
			t.Fatal("the settings were accepted")
		}
		w.write(settingsFile, "")
		w.mustUp()
		w.wantSettings("host-lost-after: 60s", "trusted-proxies: []", "!ready-path")
		w.wantOutput("!warning")
		w.checkComplete()
	})
}

func TestAnOlderClusterKeepsItsSettingsAndGetsAWarning(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.write(clusterFile, "")
		w.dir().createAuthority("main")
		os.Remove(w.dir().path(clusterFile))
		w.mustUp()
		w.checkComplete()
		w.wantSettings("!host-lost-after", "!trusted-proxies")
		w.wantOutput("--behind none")

		w.write(settingsFile, "providers: {balancer: {edge: {pools: {web: {trusted-proxies: [10.0.1.2]}}}}}")
		w.mustUp()
		w.wantOutput("!warning")

		w.write(settingsFile, "")
		w.upWith(FrontDoor{Behind: []string{None}})
		w.checkComplete()
		w.wantSettings("!host-lost-after", "trusted-proxies: []")
		w.wantOutput("!warning")
	})
}

func TestTheFlagsOfABalancerAreRememberedAndCanBeTakenBack(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.upWith(behind(true, "10.0.1.0/28"))
		w.checkComplete()
		w.wantSettings("trusted-proxies: - 10.0.1.0/28", "proxy-protocol: true", "ready-path: /_as/ready", "stop-delay: 20s")
		w.wantSettings("forwarded-headers: replace")
		w.wantOutput("to 10.0.0.1, 10.0.0.2, 10.0.0.3, with the PROXY protocol", "GET /_as/ready", "!warning")

		w.upWith(FrontDoor{Behind: []string{"10.0.0.0/24"}})
		w.wantSettings("trusted-proxies: - 10.0.0.0/24", "proxy-protocol: true")
		w.wantOutput("--behind includes 10.0.0.1")

		w.upWith(behind(false))
		w.checkComplete()
		w.wantSettings("trusted-proxies: - 10.0.0.0/24", "!proxy-protocol")

		w.upWith(behind(true))
		w.upWith(FrontDoor{Behind: []string{None}})
		w.checkComplete()
		w.wantSettings("trusted-proxies: []", "!proxy-protocol", "!ready-path", "!stop-delay", "host-lost-after: 60s")
	})
}

func TestAnOutdatedCopyOfTheDirectoryDoesNotLockOutTheBalancer(t *testing.T) {
	for _, outdated := range []string{"", "behind: [none]", "behind: [10.0.1.2]", "{behind: [10.0.1.3], proxy-protocol: true}"} {
		inWorld(t, 1, func(w *world) {
			w.upWith(behind(true, "10.0.1.2"))
			w.write(clusterFile, outdated)
			w.want(fmt.Sprint(w.up()), []string{"it has --behind 10.0.1.2 --proxy-protocol=true, unlike"})
			w.options.Door.Behind = []string{"10.0.1.4"}
			keepsProtocol := strings.Contains(outdated, "true")
			if accepted := w.up() == nil; accepted != keepsProtocol {
				t.Errorf("--behind alone, with %q: %q", outdated, w.effects)
			}
			w.upWith(behind(true, "10.0.1.2"))
			w.checkComplete()
		})
	}
}

func TestOwnSettingsWinOverTheFrontDoor(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.write(settingsFile, `providers:
  compute: {containers: {host-lost-after: 3m}}
  balancer: {edge: {pools: {web: {trusted-proxies: [10.0.2.2], ready-path: /lb, stop-delay: 45s}}}}`)
		w.upWith(behind(false, "10.0.1.2"))
		w.wantSettings("host-lost-after: 3m", "10.0.2.2", "!10.0.1.2", "stop-delay: 45s")
		w.wantOutput("replaces --behind 10.0.1.2", "GET /lb", "within 45s")
	})
}

func TestANodeStopsOnlyWhenABalancerCanHaveTakenTheOthersBack(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.upWith(behind(false, "10.0.1.2"))
		previous := w.host(1).readyAt // of the run before
		w.write(settingsFile, "log-level: debug")
		w.mustUp()
		for _, i := range []int{2, 3, 1} {
			stopped := w.host(i).readyAt.Add(-time.Second)
			if pause := stopped.Sub(previous); pause < balancerDelay || pause > balancerDelay+2*time.Second {
				t.Errorf("h%d stopped %s after the node before it was ready", i, pause)
			}
			previous = w.host(i).readyAt
		}
	})
}

func TestWrongFlagsOfTheFrontDoorAreRefusedBeforeAnyLogin(t *testing.T) {
	for want, door := range map[string]FrontDoor{
		`not "lb.example.com"`:  behind(false, "lb.example.com"),
		`not "10.0.0.0/33"`:     behind(false, "10.0.0.1", "10.0.0.0/33"),
		`not "none"`:            behind(false, None, "10.0.0.1"),
		`not "::ffff:10.0.0.1"`: behind(false, "::ffff:10.0.0.1"),
		"needs --behind":        behind(true),
		`not "10.0.0.100/24"`:   {VirtualIP: "10.0.0.100/24"},
		`not "224.0.0.18"`:      {VirtualIP: "224.0.0.18"},
	} {
		inWorld(t, 1, func(w *world) {
			w.options.Door = door
			if err := w.up(); !strings.Contains(fmt.Sprint(err), want) || w.output != nil {
				t.Errorf("want %q, got %v after %q", want, err, w.output)
			}
		})
	}
}
