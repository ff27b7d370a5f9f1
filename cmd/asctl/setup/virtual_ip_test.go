package setup

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

const virtual = "10.0.0.100"

// fakeNetwork is what a host has of a virtual and of a private address.
type fakeNetwork struct {
	hasKeepalived bool
	// keepalived has the variables with which it was started. nil: it does not run.
	keepalived map[string]string
	holds      bool
	// isDeaf reports that it receives no VRRP.
	isDeaf      bool
	privateUnit string
}

// runNetworkScript reports whether the script is one of those that change fakeNetwork.
func (h *fakeHost) runNetworkScript(s script) (bool, error) {
	switch s.name {
	case "install-keepalived":
		if h.facts.has("no-apt") {
			return true, fmt.Errorf("apt-get cannot install keepalived")
		}
		h.hasKeepalived = s.variables["download"] == ""
	case "start-keepalived":
		h.keepalived = s.variables
	case "stop-keepalived":
		h.keepalived = nil
		h.holds = false
	case "add-private-address":
		h.privateUnit = s.variables["unit"]
	default:
		return false, nil
	}
	h.w.elect()
	return true, nil
}

// elect gives the address to each keepalived that hears no holder.
func (w *world) elect() {
	for _, h := range w.hosts {
		hearsHolder := false
		for _, other := range w.hosts {
			isPeer := strings.Contains(other.keepalived["config"], " "+h.address+" # node")
			hearsHolder = hearsHolder || (other.holds && isPeer)
		}
		if h.keepalived != nil && (h.isDeaf || !hearsHolder) {
			h.holds = true
		}
	}
}

func (h *fakeHost) inspectNetwork(found facts) {
	found["networks"] = "eth0 " + strings.Fields(h.facts["addresses"])[0] + "/24\n"
	if h.hasKeepalived {
		found["keepalived"] = ""
	}
	if k := h.keepalived; k != nil {
		found["virtual-ip"] = k["address"]
		found["keepalived.conf"] = k["config"]
		found["virtual-ip-loaded"] = checksum([]byte(k["unit"] + k["config"] + k["check"]))
	}
	if h.holds {
		found["networks"] += "eth0 " + h.keepalived["address"] + "/32\n"
	}
	if h.privateUnit != "" {
		found["private-address"] = checksum([]byte(h.privateUnit))
		found["networks"] += "as-private 10.255.254.1/32\n"
		found["addresses"] += " 10.255.254.1"
	}
}

func (w *world) holders() (names []string) {
	for _, h := range w.hosts {
		if h.holds {
			names = append(names, h.facts["hostname"])
		}
	}
	return names
}

func (w *world) upWithVirtualIP() {
	w.t.Helper()
	w.release(nextBuild)
	w.upWith(FrontDoor{VirtualIP: virtual})
}

func TestAVirtualAddressIsRememberedChangedAndTakenBack(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.upWithVirtualIP()
		w.wantOutput("applications: A 10.0.0.100\n", "!warning")
		w.checkComplete()
		w.wantSettings("ready-path", "stop-delay: 5s", "trusted-proxies: []")
		w.want(w.host(2).keepalived["config"], []string{"10.0.0.1 # node h1", "10.0.0.3 # node h3", "!# node h2", "10.0.0.100/32"})

		w.upWith(FrontDoor{VirtualIP: "10.0.0.101"})
		if len(w.holders()) != 1 || len(w.where("stop-keepalived")) != 3 || w.where("start") != nil {
			t.Errorf("%q hold the new address after %q", w.holders(), w.effects)
		}
		w.upWith(FrontDoor{VirtualIP: None})
		w.checkComplete()
		w.wantSettings("!ready-path")
		if w.holders() != nil {
			t.Errorf("%q still hold it", w.holders())
		}
	})
}

func TestTheHolderOfTheAddressRestartsLast(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.upWithVirtualIP()
		for i := 1; i <= 3; i++ {
			w.host(i).holds = i == 2
		}
		w.write(settingsFile, "log-level: debug")
		w.mustUp()
		if !slices.Equal(w.where("start"), []string{"h3", "h1", "h2"}) || w.where("start-keepalived") != nil {
			t.Errorf("%q", w.effects)
		}
	})
}

func TestNewNodesDoNotTakeTheAddress(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.upWithVirtualIP()
		w.want(w.host(1).keepalived["config"], []string{"10.0.0.100 # itself"})
		for _, hosts := range []int{3, 5} {
			w.line(hosts)
			w.mustUp()
			w.checkComplete()
			if !slices.Equal(w.holders(), []string{"h1"}) {
				t.Errorf("%q hold the address", w.holders())
			}
		}
	})
}

func TestANodeThatIsDownStaysAPeer(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.upWithVirtualIP()
		w.host(3).process = nil
		w.line(2)
		if w.mustUp(); w.effects != nil {
			t.Errorf("%q", w.effects)
		}
		w.wantOutput("replace-host h3")
	})
}

func TestBlockedVRRPIsFoundAndLeavesNoSecondHolder(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.line(1)
		w.upWithVirtualIP()
		w.line(3)
		w.host(3).isDeaf = true
		w.want(fmt.Sprint(w.up()), []string{"10.0.0.1 and 10.0.0.3 have all taken 10.0.0.100", "protocol 112"})
		if !slices.Equal(w.holders(), []string{"h1"}) {
			t.Errorf("%q hold the address", w.holders())
		}
		w.host(3).isDeaf = false
		w.mustUp()
		w.checkComplete()

		w.host(2).holds = true
		w.mustUp()
		w.wantOutput("warning: 10.0.0.1 and 10.0.0.2 have all taken")
		w.host(1).holds = false
		w.host(2).holds = false
		w.mustUp()
		w.wantOutput("warning: no node has taken")
	})
}

func TestANetworkThatDoesNotDeliverTheAddressIsFound(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.options.Door.VirtualIP = virtual
		w.host(2).facts[virtual+"/80"] = "No route to host"
		w.want(fmt.Sprint(w.up()), []string{"10.0.0.2 cannot connect to its port 80", "--behind"})
		if w.holders() != nil {
			t.Errorf("%q hold the address", w.holders())
		}
	})
}

func TestARefusedVirtualAddressChangesNothing(t *testing.T) {
	fact := func(key, value string) func(*world) { return func(w *world) { w.host(1).facts[key] = value } }
	for _, c := range []struct {
		want, address string
		prepare       func(*world)
	}{
		{want: "10.0.1.100 is in none of its subnets, [10.0.0.0/24]", address: "10.0.1.100"},
		{want: "fd00::100 is in none of its subnets", address: "fd00::100"},
		{want: "10.0.0.2: check the virtual address: 10.0.0.2 is its own address", address: "10.0.0.2"},
		{want: "10.0.0.255 is reserved", address: "10.0.0.255"},
		{want: "10.0.0.0 is reserved", address: "10.0.0.0"},
		{want: "in use by the machine with the MAC address 02:01", prepare: fact("owner", "02:01")},
		{want: "apt-get cannot install keepalived", prepare: fact("no-apt", "")},
		{want: "/etc/keepalived has virtual_router_id", prepare: fact("router-ids", fmt.Sprint("51\n", routerID(addressOf(virtual+":0"))))},
		{want: "add node h3 at 10.0.0.3 to the command line", prepare: func(w *world) { w.line(2) }},
		{want: "on its redirect-from", prepare: func(w *world) {
			w.write(settingsFile, `providers: {balancer: {edge: {pools: {web: {redirect-from: ""}}}}}`)
		}},
	} {
		inWorld(t, 3, func(w *world) {
			w.release(nextBuild)
			w.mustUp()
			if c.prepare != nil {
				c.prepare(w)
			}
			w.options.Door.VirtualIP = cmp.Or(c.address, virtual)
			w.want(fmt.Sprint(w.up()), []string{c.want})
			saved, _ := w.dir().read(clusterFile)
			if w.where("install") != nil || w.holders() != nil || strings.Contains(string(saved), "virtual-ip") {
				t.Errorf("%s: %q, and saved %s", c.want, w.effects, saved)
			}
		})
	}
}

func TestAnOutdatedCopyOfTheDirectoryDoesNotRemoveTheAddress(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.upWithVirtualIP()
		os.Remove(w.dir().path(clusterFile))
		w.want(fmt.Sprint(w.up()), []string{"it has --virtual-ip 10.0.0.100, unlike"})
		w.write(clusterFile, "virtual-ip: 10.0.0.99")
		w.want(fmt.Sprint(w.up()), []string{"it has --virtual-ip 10.0.0.100, unlike"})
	})
}

func TestTheVirtualAddressIsNoNameOfAHost(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.upWithVirtualIP()
		w.host(1).facts["connection"] = "10.0.0.50 40000 " + virtual + " 22"
		w.want(fmt.Sprint(w.up()), []string{"name the host by its own, one of [10.0.0.1]"})
	})
}

func TestASinglePublicHostGetsAPrivateAddress(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		h := w.host(1)
		h.facts["addresses"] = "203.0.113.1"
		w.write(settingsFile, `providers: {balancer: {edge: {pools: {redis: {mode: tcp, listen: "${NODE_ADDRESS}:6379"}}}}}`)
		w.mustUp()
		w.checkComplete()
		w.wantSettings("10.255.254.1:6379", "10.255.254.1:7500", "!203.0.113.1")
		w.wantOutput("A 203.0.113.1")
		w.want(h.privateUnit, []string{"-I PREROUTING -t raw -i eth0 -d 10.255.254.1,172.17.0.0/16,10.213.0.0/16 -j DROP"})

		delete(h.files, writtenFile) // as after an interrupted installation
		w.upWith(behind(false, "198.51.100.0/24"))
		w.wantSettings("10.255.254.1:7490")
		w.wantOutput("HTTP to port 80 of 203.0.113.1,")

		h.privateUnit = ""
		if w.mustUp(); !slices.Equal(w.effects, []string{"add-private-address h1"}) {
			t.Errorf("the repair did %q", w.effects)
		}
		w.line(3)
		w.want(fmt.Sprint(w.up()), []string{"this cluster cannot grow"})
	})
}

func TestASingleHostKeepsAPublicAddressThatWasAllowed(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.host(1).facts["addresses"] = "203.0.113.1"
		w.options.AllowPublicAddress = true
		w.mustUp()
		w.options.AllowPublicAddress = false
		w.checkComplete()
		w.wantSettings("raft-addr: 203.0.113.1:7490", "!10.255.254.1")
	})
}

func TestEachRunPrintsTheRulesOfUFW(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.host(1).facts["ufw"] = ""
		w.host(3).facts["ufw"] = ""
		w.write(settingsFile, `providers: {balancer: {edge: {pools: {redis: {mode: tcp, listen: "${NODE_ADDRESS}:6379"}}}}}`)
		w.upWithVirtualIP()
		w.mustUp()
		w.wantOutput("ufw is active on 10.0.0.1, 10.0.0.3;", "allow from 10.0.0.0/24", "docker0 to any port 6379,7400,7480,7500 ",
			"as-+ to any port 6379,7400,7480,7500 ")
	})
}
